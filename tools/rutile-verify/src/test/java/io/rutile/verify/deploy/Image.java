package io.rutile.verify.deploy;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The container image, unpacked.
 *
 * @param config the {@code config} object of its configuration
 */
record Image(Path root, JsonNode config) {
  /** Builds the image, unless {@code -Drutile.image} names its archive. */
  static Image unpack(Path directory) throws IOException, InterruptedException {
    Programs.assumeInstalled("mmdebstrap", "dnsmasq", "ip", "unshare", "nsenter");
    assumeTrue(
        Programs.tryRun("unshare", "-nmu", "ip", "link", "add", "type", "veth").exitCode() == 0,
        "namespaces need root");
    String configuredArchive = System.getProperty("rutile.image", "");
    Path archive =
        configuredArchive.isEmpty()
            ? Programs.makePackage("image", directory)
            : Path.of(configuredArchive);
    Programs.run("tar", "-xf", archive, "-C", directory);
    Path root = Files.createDirectory(directory.resolve("root"));
    Programs.run("tar", "-xf", directory.resolve("layer.tar"), "-C", root);
    return new Image(
        root, JsonMapper.shared().readTree(directory.resolve("config.json")).get("config"));
  }
}
