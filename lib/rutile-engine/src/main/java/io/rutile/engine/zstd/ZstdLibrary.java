package io.rutile.engine.zstd;

import com.github.luben.zstd.util.Native;
import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.error.RutileException;
import io.rutile.base.file.TempDirectory;

/** Loads zstd's native library, which is unpacked into a temporary directory first. */
public final class ZstdLibrary {
  private ZstdLibrary() {}

  private static final class LoadException extends RutileException {
    LoadException(LinkageError cause) {
      super(
          ErrorCodes.SERVER_IO,
          ErrorCategory.CALLER,
          "failed to load zstd's native library ("
              + String.valueOf(cause.getMessage()).lines().findFirst().orElse("")
              + "): set TMPDIR to a writable directory that is not mounted noexec",
          cause);
    }
  }

  /** Must precede any other use of zstd, whose classes would otherwise fail to initialize. */
  public static void load() {
    if (Native.isLoaded()) {
      return;
    }
    TempDirectory.configureLibraries();
    try {
      Native.load();
    } catch (LinkageError e) {
      throw new LoadException(e);
    }
  }
}
