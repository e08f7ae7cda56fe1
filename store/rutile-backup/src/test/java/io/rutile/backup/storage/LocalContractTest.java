package io.rutile.backup.storage;

import io.rutile.proto.backup.StorageBackend;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Map;

/** The storage contract in a directory. */
class LocalContractTest extends StorageContract {
  @Override
  StorageBackend backend(String prefix) throws IOException {
    return StorageUrl.parse(Files.createDirectory(directory.resolve(prefix)).toString(), Map.of());
  }

  @Override
  StorageBackend missingBackend() {
    return StorageUrl.parse(directory.resolve("missing").toString(), Map.of());
  }
}
