package io.rutile.engine.rocks.ffi;

import org.jspecify.annotations.Nullable;

/** The platforms whose instruction set and C++ ABI this package knows. */
enum Platform {
  LINUX_X86_64,
  LINUX_AARCH64;

  /** Null on any other platform. */
  static @Nullable Platform current() {
    return switch (describeCurrent()) {
      case "Linux on amd64" -> LINUX_X86_64;
      case "Linux on aarch64" -> LINUX_AARCH64;
      default -> null;
    };
  }

  static String describeCurrent() {
    return System.getProperty("os.name") + " on " + System.getProperty("os.arch");
  }
}
