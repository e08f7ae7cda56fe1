package io.rutile.verify.process;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The fault state of the links between processes. Thread-safe.
 *
 * <p>A link is directed: it covers the connections that {@code from} opened to {@code to}. That is
 * also the direction of Raft messages, since each store sends on its own streams.
 */
public final class Links {
  public enum State {
    PASS,
    /** Connections break, and new ones are closed at once. */
    CUT,
    /** Traffic is held in both directions, without an error. */
    STALL
  }

  private record Link(String from, String to) {}

  private final Map<Link, State> states = new ConcurrentHashMap<>();
  private final Map<Link, Long> delays = new ConcurrentHashMap<>();
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

  public void set(String from, String to, State state) {
    states.put(new Link(from, to), state);
    listeners.forEach(Runnable::run);
  }

  void onSet(Runnable listener) {
    listeners.add(listener);
  }

  public void delay(String from, String to, long millis) {
    delays.put(new Link(from, to), millis);
  }

  public void heal() {
    states.clear();
    delays.clear();
  }

  boolean hasFaults() {
    return !states.isEmpty() || !delays.isEmpty();
  }

  State state(String from, String to) {
    return states.getOrDefault(new Link(from, to), State.PASS);
  }

  long delayMillis(String from, String to) {
    return delays.getOrDefault(new Link(from, to), 0L);
  }
}
