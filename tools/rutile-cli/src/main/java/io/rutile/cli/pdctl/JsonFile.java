package io.rutile.cli.pdctl;

import io.rutile.base.text.Causes;
import io.rutile.pd.http.UnknownField;
import io.rutile.rpc.http.JsonErrors;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A JSON file that an administrator has edited. UTF-8, UTF-16 and UTF-32 are detected, with or
 * without a BOM. Every error names the file, and the line if one is at fault.
 *
 * @param ignored fields that will have no effect, but that do not look like typos
 */
record JsonFile(Path path, JsonNode root, List<UnknownField> ignored) {
  private static final int MAX_BYTES = 32 << 20;

  /**
   * Reads and validates a file.
   *
   * @param fields the field names that the file may use, at any depth
   * @throws PdCtlException if the file is unreadable or malformed, or a field is misspelled
   */
  static JsonFile read(String name, List<String> fields) {
    Path path = Path.of(name);
    byte[] bytes = bytes(path);
    JsonNode root;
    try {
      root =
          JsonMapper.shared()
              .reader()
              .with(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
              .readTree(bytes);
    } catch (JacksonException e) {
      throw new PdCtlException(path + " is not valid JSON: " + JsonErrors.describe(e));
    }
    if (root.isMissingNode()) {
      throw new PdCtlException(path + " is empty");
    }
    List<UnknownField> unknown = UnknownField.find(bytes, fields);
    for (UnknownField field : unknown) {
      if (field.isTypo()) {
        throw new PdCtlException(path + ": " + field);
      }
    }
    return new JsonFile(path, root, unknown);
  }

  private static byte[] bytes(Path path) {
    try (InputStream in = Files.newInputStream(path)) {
      byte[] bytes = in.readNBytes(MAX_BYTES + 1);
      if (bytes.length > MAX_BYTES) {
        throw new PdCtlException(path + " is larger than " + (MAX_BYTES >> 20) + " MiB");
      }
      return bytes;
    } catch (IOException e) {
      throw new PdCtlException("cannot read " + path + ": " + Causes.describe(e, path));
    }
  }

  /** Posts the content to PD. Returns a warning for each ignored field, then the response. */
  String postTo(PdHttp pd, String apiPath) {
    return ignored.stream()
            .map(field -> "Warning: " + path + ": " + field + " is ignored\n")
            .collect(Collectors.joining())
        + pd.post(apiPath, root);
  }
}
