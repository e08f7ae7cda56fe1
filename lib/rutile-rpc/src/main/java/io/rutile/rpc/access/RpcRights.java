package io.rutile.rpc.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** The right that each RPC requires, as {@code rpc-rights.txt} declares it. */
public final class RpcRights {
  private static final Map<String, Right> DECLARED = parse(read());

  private RpcRights() {}

  /** The right required by an RPC, given its full name, {@code package.Service/Method}. */
  public static Right of(String method) {
    return DECLARED.getOrDefault(method, Right.CLUSTER);
  }

  public static Set<String> declared() {
    return DECLARED.keySet();
  }

  private static List<String> read() {
    try (InputStream in = RpcRights.class.getResourceAsStream("rpc-rights.txt")) {
      return new String(Objects.requireNonNull(in).readAllBytes(), UTF_8).lines().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Map<String, Right> parse(List<String> lines) {
    Map<String, Right> rights = new HashMap<>();
    String[] heading = {};
    for (String line : lines) {
      if (line.startsWith(" ")) {
        for (String rpc : line.strip().split(" ", -1)) {
          if (rights.put(heading[0] + "/" + rpc, Right.valueOf(heading[1])) != null) {
            throw new IllegalStateException(heading[0] + "/" + rpc + " is declared twice");
          }
        }
      } else if (!line.isEmpty() && !line.startsWith("#")) {
        heading = line.split(" ", -1);
      }
    }
    return Map.copyOf(rights);
  }
}
