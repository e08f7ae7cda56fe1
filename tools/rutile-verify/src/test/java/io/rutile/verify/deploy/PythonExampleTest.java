package io.rutile.verify.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.client.Bytes;
import io.rutile.client.Rutile;
import io.rutile.embedded.RutileCluster;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Installs PyPI's {@code tikv-client} and runs {@code examples/python}, as a user would. */
@Tag("night")
class PythonExampleTest {
  private static final Path EXAMPLE = Programs.PROJECT.resolve("examples/python");

  @Test
  void sharesItsCounterWithTheJavaClient(@TempDir Path packages) throws Exception {
    Programs.assumeInstalled("python3");
    Programs.run(
        "python3",
        "-m",
        "pip",
        "install",
        "--target",
        packages,
        "-r",
        EXAMPLE.resolve("requirements.txt"));

    try (RutileCluster cluster = RutileCluster.start(1);
        Rutile db = Rutile.connect(cluster.pdEndpoint())) {
      db.update(txn -> txn.put(Bytes.of("visits"), Bytes.of("41")));

      String output =
          Programs.run(
              "env",
              "PYTHONPATH=" + packages,
              "python3",
              EXAMPLE.resolve("counter.py"),
              cluster.pdEndpoint());

      assertThat(output.lines()).contains("42");
      assertThat(db.snapshot().get(Bytes.of("visits"))).contains(Bytes.of("42"));
    }
  }
}
