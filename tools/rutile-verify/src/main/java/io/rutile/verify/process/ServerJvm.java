package io.rutile.verify.process;

import java.util.Map;

/**
 * How the JVM of a server under test is configured.
 *
 * @param heap the heap size, in the format of {@code RUTILE_HEAP}
 * @param options JVM options added to those of the launcher
 */
public record ServerJvm(String heap, String options) {
  /** Uses the launcher's default options: tuned G1 and both compilers. */
  public static ServerJvm production(String heap) {
    return new ServerJvm(heap, "");
  }

  /**
   * Uses Serial GC and C1, which take the least CPU time in a server that lives only for seconds.
   */
  public static ServerJvm lightweight(String heap) {
    return new ServerJvm(heap, "-XX:+UseSerialGC -XX:TieredStopAtLevel=1");
  }

  public ServerJvm with(String extraOptions) {
    return new ServerJvm(heap, options + " " + extraOptions);
  }

  Map<String, String> environment() {
    return Map.of("RUTILE_HEAP", heap, RutileProcess.JAVA_OPTIONS, options);
  }
}
