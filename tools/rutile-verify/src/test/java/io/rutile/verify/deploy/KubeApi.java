package io.rutile.verify.deploy;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.List;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A Kubernetes API client. It uses the Unix socket of {@code kubectl proxy}, which is reachable
 * across network namespaces.
 */
record KubeApi(Path socket) {
  static final String NAMESPACE = "/api/v1/namespaces/test/";

  JsonNode get(String path) throws IOException {
    return call("GET", path, "");
  }

  List<JsonNode> list(String path) throws IOException {
    return get(path).required("items").valueStream().toList();
  }

  /** Controllers delete and replace objects at any time, so 404 and 409 yield a missing node. */
  JsonNode call(String method, String path, String json) throws IOException {
    String type = method.equals("PATCH") ? "strategic-merge-patch+json" : "json";
    String request =
        "%s %s HTTP/1.0\r\nHost: localhost\r\nContent-Type: application/%s\r\nContent-Length: %d\r\n\r\n%s"
            .formatted(method, path, type, json.getBytes(UTF_8).length, json);
    try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
      Channels.newOutputStream(channel).write(request.getBytes(UTF_8));
      String response = new String(Channels.newInputStream(channel).readAllBytes(), UTF_8);
      return switch (response.split(" ", 3)[1]) {
        case "200", "201" -> JsonMapper.shared().readTree(response.split("\r\n\r\n", 2)[1]);
        case "404", "409" -> JsonMapper.shared().missingNode();
        default -> throw new IOException(method + " " + path + ": " + response);
      };
    }
  }

  static String name(JsonNode object) {
    return object.requiredAt("/metadata/name").asString();
  }

  static String uid(JsonNode object) {
    return object.requiredAt("/metadata/uid").asString();
  }
}
