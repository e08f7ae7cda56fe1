package io.rutile.backup.storage;

import io.rutile.base.text.Causes;
import io.rutile.proto.backup.GCS;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** The options of a GCS URL. As in BR, the content of the credentials file goes to the stores. */
final class GcsOptions {
  private static final List<String> NAMES =
      List.of("credentials-file", "endpoint", "predefined-acl", "storage-class");

  private GcsOptions() {}

  /** Parses all options except the bucket and the prefix. */
  static GCS.Builder parse(String query, Map<String, String> environment) {
    UrlOptions options = new UrlOptions(query, NAMES);
    Endpoints.validate(options.text("endpoint"));
    String file = options.text("credentials-file", environment, "GOOGLE_APPLICATION_CREDENTIALS");
    return GCS.newBuilder()
        .setEndpoint(options.text("endpoint"))
        .setStorageClass(options.text("storage-class"))
        .setPredefinedAcl(options.text("predefined-acl"))
        .setCredentialsBlob(file.isEmpty() ? "" : read(file));
  }

  /** Returns the content of this machine's own credentials file; empty if it has none. */
  static String machineCredentials(Map<String, String> environment) {
    return parse("", environment).getCredentialsBlob();
  }

  /** Errors omit the file name, because a user may have pasted the credentials in its place. */
  private static String read(String file) {
    String problem;
    try {
      String content = Files.readString(Path.of(file));
      if (!content.isBlank()) {
        return content;
      }
      problem = "it is empty";
    } catch (FileSystemException e) {
      problem = Causes.describe(e, Path.of(file));
    } catch (IOException | InvalidPathException e) {
      problem = "it is not a text file";
    }
    throw StorageException.invalidRequest(
        "failed to read the credentials-file (or GOOGLE_APPLICATION_CREDENTIALS): " + problem);
  }
}
