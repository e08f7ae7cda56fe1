package io.rutile.testing;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * One store of a {@link TestCluster}, in a process of its own. A cluster of three or more stores
 * keeps serving while any one is killed or paused. Thread-safe.
 */
public final class TestStore {
  private final ServerProcess pd;
  private final String name;
  private final List<String> serverCommand;
  private final Path directory;
  private final Map<String, String> settings;

  private ServerProcess process;
  private String pdEndpoint = "";
  private long id;
  private String address = "";
  private String statusAddress = "";
  private boolean closed;

  /** Launches the process, which loads its classes and then waits for {@link #join}. */
  TestStore(
      String name,
      List<String> serverCommand,
      Path directory,
      Map<String, String> settings,
      ServerProcess pd) {
    this.pd = pd;
    this.name = name;
    this.serverCommand = serverCommand;
    this.directory = directory;
    this.settings = new HashMap<>(settings);
    this.process = launch();
  }

  private ServerProcess launch() {
    List<String> command = new ArrayList<>(serverCommand);
    command.addAll(List.of("store", directory.toString(), name));
    settings.forEach((key, value) -> command.add(key + "=" + value));
    return new ServerProcess(name, command);
  }

  synchronized void join(String pdEndpoint) {
    this.pdEndpoint = pdEndpoint;
    process.send(pdEndpoint);
  }

  synchronized void awaitServing() {
    String[] report = process.awaitReport(pd).split(" ", -1);
    id = Long.parseLong(report[0]);
    address = report[1];
    statusAddress = report[2];
    settings.put("server.addr", address);
    settings.put("server.status-addr", statusAddress);
  }

  /** Returns the store's ID in PD. */
  public synchronized long id() {
    return id;
  }

  /** Returns the host and port of the store's gRPC service, which a restart keeps. */
  public synchronized String address() {
    return address;
  }

  /** Returns the host and port of the store's HTTP status and metrics pages. */
  public synchronized String statusAddress() {
    return statusAddress;
  }

  /** Returns the store's log, which is deleted with the cluster. */
  public Path logFile() {
    return directory.resolve(name + ".log");
  }

  /** Returns whether the process is alive and not paused. */
  public synchronized boolean isRunning() {
    return process.isAlive() && !process.isPaused();
  }

  /** Crashes the store with SIGKILL, keeping its data. Does nothing if it is dead already. */
  public synchronized void kill() {
    process.kill();
  }

  /**
   * Freezes the store with SIGSTOP. Its connections stay open but nothing answers, as in a long GC
   * pause or a network partition.
   *
   * @throws IllegalStateException if the store is dead
   */
  public synchronized void pause() {
    requireAlive();
    process.pause();
  }

  /**
   * Continues a paused store. Does nothing if it is running.
   *
   * @throws IllegalStateException if the store is dead
   */
  public synchronized void resume() {
    requireAlive();
    process.resume();
  }

  /**
   * Starts the store again with its data and addresses, and returns once it serves. A store that is
   * still alive is killed first.
   *
   * @throws IllegalStateException if the cluster is closed
   */
  public synchronized void restart() {
    if (closed) {
      throw new IllegalStateException("the cluster of " + name + " is closed");
    }
    process.kill();
    process = launch();
    process.send(pdEndpoint);
    awaitServing();
  }

  synchronized void heal() {
    if (process.isAlive()) {
      resume();
    } else {
      restart();
    }
  }

  synchronized void close() {
    closed = true;
    process.kill();
  }

  private void requireAlive() {
    if (!process.isAlive()) {
      throw new IllegalStateException(name + " is dead; restart it first");
    }
  }

  @Override
  public synchronized String toString() {
    return "store " + id + " at " + address;
  }
}
