package io.rutile.engine.rocks.ffi;

import io.rutile.engine.api.EngineException;
import org.jspecify.annotations.Nullable;

/** The platforms whose instruction set and C++ ABI this package supports. */
public enum Platform {
  LINUX_X86_64,
  LINUX_AARCH64;

  /** Returns the current platform, or null if it is not supported. */
  static @Nullable Platform current() {
    return switch (describeCurrent()) {
      case "Linux on amd64" -> LINUX_X86_64;
      case "Linux on aarch64" -> LINUX_AARCH64;
      default -> null;
    };
  }

  /** Returns the current platform, or throws if it does not support encryption at rest. */
  public static Platform requireForEncryption() {
    Platform platform = current();
    if (platform == null) {
      throw new EngineException(
          EngineException.Kind.INVALID_ARGUMENT,
          "encryption at rest needs Linux on x86-64 or arm64, but this is " + describeCurrent());
    }
    return platform;
  }

  private static String describeCurrent() {
    return System.getProperty("os.name") + " on " + System.getProperty("os.arch");
  }
}
