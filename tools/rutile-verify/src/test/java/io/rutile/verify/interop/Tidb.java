package io.rutile.verify.interop;

import io.rutile.base.testing.FreePorts;
import io.rutile.verify.process.ClusterProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/** A {@code tidb-server} running on a cluster. Each call uses a new session. */
final class Tidb implements AutoCloseable {
  private static final long MAX_STATEMENT_MILLIS = 300_000;

  private final int port = FreePorts.next();
  private final Program server;

  /** Starts the server and waits until it accepts connections. */
  Tidb(ClusterProcesses cluster, Path directory) throws IOException {
    Path config = Files.createDirectories(directory).resolve("tidb.toml");
    Files.writeString(
        config, "temp-dir = '%1$s'\ntmp-storage-path = '%1$s'\n".formatted(directory));
    server =
        new Program(
            Program.TIDB,
            directory,
            "--store=tikv",
            "--path=" + cluster.pdEndpoint(),
            "--config=" + config,
            "--host=127.0.0.1",
            "--advertise-address=127.0.0.1",
            "--status-host=127.0.0.1",
            "-P=" + port,
            "--status=" + FreePorts.next(),
            "--socket=",
            "--log-file=tidb.log");
    try {
      cluster.await("TiDB accepts connections", this::isUp);
    } catch (RuntimeException | AssertionError e) {
      server.close();
      throw e;
    }
  }

  private boolean isUp() {
    server.requireAlive();
    try (Connection connection = connect()) {
      return connection.isValid(0);
    } catch (SQLException e) {
      if (e.getCause() instanceof IOException) {
        return false;
      }
      throw new AssertionError("TiDB is up, but the login failed", e);
    }
  }

  /** Returns the URI for using this server as a TiCDC sink. */
  String sinkUri() {
    return "mysql://root@127.0.0.1:" + port + "/";
  }

  Connection connect() throws SQLException {
    return DriverManager.getConnection(
        "jdbc:mariadb://127.0.0.1:"
            + port
            + "/test?user=root&sslMode=disable&socketTimeout="
            + MAX_STATEMENT_MILLIS);
  }

  /** Runs the statements in one session; returns the cells of the last result, row by row. */
  List<String> run(String... statements) throws SQLException {
    List<String> cells = new ArrayList<>();
    try (Connection connection = connect();
        Statement statement = connection.createStatement()) {
      for (String sql : statements) {
        if (statement.execute(sql)) {
          cells = cells(statement.getResultSet());
        }
      }
    }
    return cells;
  }

  private static List<String> cells(ResultSet rows) throws SQLException {
    List<String> cells = new ArrayList<>();
    while (rows.next()) {
      for (int column = 1; column <= rows.getMetaData().getColumnCount(); column++) {
        cells.add(rows.getString(column));
      }
    }
    return cells;
  }

  @Override
  public void close() {
    server.close();
  }
}
