package io.rutile.cli;

import io.rutile.base.config.ConfigException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Checks the data directory that a server is given. */
final class DataDirectories {
  private DataDirectories() {}

  /**
   * Rejects an empty path, which usually comes from an unset variable and would put the data into
   * the working directory. Earlier releases accepted it, so a server whose data is already there
   * still starts.
   *
   * @param existingDataPath a path that exists once the server has run with this setting
   */
  static void rejectEmpty(String key, String value, Path existingDataPath) {
    if (value.isBlank() && !Files.exists(existingDataPath)) {
      throw new ConfigException(
          key + " is empty: set it to a directory, or to \".\" for the working directory");
    }
  }
}
