package io.rutile.pd.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.testing.Seeds;
import io.rutile.pd.PdHarness;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests the HTTP paths that take a key, using keys of arbitrary bytes. */
class BinaryKeysTest {
  private static final String V1 = "/pd/api/v1";
  private static final byte[] SPECIAL_BYTES = "/ +%&;=?#.,\0".getBytes(UTF_8);

  /** Region {@code 100 + i} starts at {@code STARTS[i]}. */
  private static final List<byte[]> STARTS = new ArrayList<>();

  @TempDir static Path directory;
  private static PdHarness pd;

  @BeforeAll
  static void start() {
    TreeSet<byte[]> bounds = new TreeSet<>(Bytes::compare);
    for (String bound : List.of("", "/", "//", "/a", "a b", "a+b", "é", "键")) {
      bounds.add(bound.getBytes(UTF_8));
    }
    Random random = new Random(0);
    while (bounds.size() < 60) {
      bounds.add(key(random));
    }
    STARTS.addAll(bounds);
    pd = new PdHarness(directory);
    pd.bootstrap(1);
    RegionHeartbeatRequest[] reports = new RegionHeartbeatRequest[STARTS.size()];
    for (int i = 0; i < reports.length; i++) {
      byte[] end = i + 1 < reports.length ? STARTS.get(i + 1) : Bytes.EMPTY;
      reports[i] =
          PdHarness.healthy(
                  PdHarness.region(100 + i, "", "", 2, 1).toBuilder()
                      .setStartKey(ByteString.copyFrom(STARTS.get(i)))
                      .setEndKey(ByteString.copyFrom(end))
                      .build())
              .build();
    }
    pd.report(reports);
  }

  @AfterAll
  static void stop() {
    pd.close();
  }

  private static byte[] key(Random random) {
    byte[] key = new byte[1 + random.nextInt(6)];
    for (int i = 0; i < key.length; i++) {
      key[i] =
          random.nextBoolean()
              ? SPECIAL_BYTES[random.nextInt(SPECIAL_BYTES.length)]
              : (byte) random.nextInt();
    }
    return key;
  }

  /** Escapes the key like Go's {@code url.QueryEscape}. */
  private static String escaped(byte[] key) {
    StringBuilder text = new StringBuilder();
    for (byte b : key) {
      boolean plain = b > 0 && (Character.isLetterOrDigit(b) || "-_.~".indexOf(b) >= 0);
      text.append(b == ' ' ? "+" : plain ? Character.toString(b) : "%%%02X".formatted(b));
    }
    return text.toString();
  }

  private static int regionOf(byte[] key) {
    return 99 + (int) STARTS.stream().filter(start -> Bytes.compare(start, key) <= 0).count();
  }

  @Test
  void everyBoundaryFindsItsRegion() {
    for (byte[] key : STARTS) {
      assertThat(pd.get(V1 + "/region/key/" + escaped(key)).get("start_key").asString())
          .isEqualTo(Bytes.hex(key));
    }
  }

  @Seeds(20)
  void lookupsSeeTheBytesThatWereSent(long seed) {
    Random random = new Random(seed);
    byte[] start = key(random);
    int first = regionOf(start);
    int count = 1 + random.nextInt(100 + STARTS.size() - first);
    byte[] end =
        first + count - 100 < STARTS.size() ? STARTS.get(first + count - 100) : Bytes.EMPTY;
    boolean hex = random.nextInt(4) == 0;
    String from = hex ? Bytes.hex(start) : escaped(start);
    String to = hex ? Bytes.hex(end) : escaped(end);
    String format = hex ? "format=hex" : "";

    assertThat(pd.get(V1 + "/region/key/" + from + "?" + format).get("id").asInt())
        .isEqualTo(first);
    JsonNode scan =
        pd.get(V1 + "/regions/key?limit=-1&key=%s&end_key=%s&%s".formatted(from, to, format));
    assertThat(scan.get("count").asInt()).isEqualTo(count);
    assertThat(scan.get("regions").get(0).get("id").asInt()).isEqualTo(first);
    JsonNode stats =
        pd.get(V1 + "/stats/region?start_key=%s&end_key=%s&%s".formatted(from, to, format));
    assertThat(stats.get("count").asInt()).isEqualTo(count);
  }

  @Seeds(3)
  void schedulersKeepTheBytesOfTheirRanges(long seed) {
    byte[] start = key(new Random(seed));
    String range =
        "\"start_key\":\"%1$s\",\"end_key\":\"%1$s键\",\"start-key\":\"%1$s\",\"end-key\":\"%1$s键\""
            .formatted(escaped(start));
    String end = Bytes.hex(start) + Bytes.hex("键".getBytes(UTF_8));
    String schedulers = V1 + "/schedulers";
    pd.post(schedulers, "{\"name\":\"scatter-range\",\"range_name\":\"r\"," + range + "}");
    pd.post(schedulers, "{\"name\":\"evict-leader-scheduler\",\"store_id\":1," + range + "}");
    pd.post(
        schedulers,
        "{\"name\":\"balance-range-scheduler\",\"engine\":\"tikv\",\"rule\":\"leader-scatter\",\"alias\":\"a\","
            + range
            + "}");
    for (String name :
        List.of("scatter-range-r", "evict-leader-scheduler", "balance-range-scheduler")) {
      assertThat(pd.get(V1 + "/scheduler-config/" + name + "/list").toString())
          .containsIgnoringCase('"' + Bytes.hex(start) + '"')
          .containsIgnoringCase('"' + end + '"');
      assertThat(pd.send("DELETE", schedulers + "/" + name, "").statusCode()).isEqualTo(200);
    }
  }

  @Test
  void hexadecimalKeysReachRulesAndOperators() throws InterruptedException {
    Random random = new Random(0);
    int checked = 0;
    for (int region = 0; region < STARTS.size(); region++) {
      byte[] inside = Bytes.concat(STARTS.get(region), Bytes.concat(new byte[8], key(random)));
      // A region that ends at its start key plus zero bytes is too narrow for such a key.
      if (regionOf(inside) == 100 + region) {
        sendToRulesAndOperators(region, Bytes.hex(inside));
        checked++;
      }
    }
    assertThat(checked).isGreaterThan(STARTS.size() / 2);
  }

  private static void sendToRulesAndOperators(int region, String inside)
      throws InterruptedException {
    String start = Bytes.hex(STARTS.get(region));
    String range = "\"start_key\":\"%s\",\"end_key\":\"%s\"".formatted(start, inside);
    pd.post(V1 + "/regions/accelerate-schedule", "{" + range + "}");
    pd.post(V1 + "/regions/accelerate-schedule/batch", "[{" + range + "}]");
    assertThat(pd.get(V1 + "/config/rules/key/" + inside)).hasSize(1);
    assertThat(
            pd.get(V1 + "/regions/replicated?startKey=%s&endKey=%s".formatted(start, inside))
                .asString())
        .isEqualTo("INPROGRESS");
    pd.post(
        V1 + "/operators",
        "{\"name\":\"split-region\",\"region_id\":%d,\"policy\":\"usekey\",\"keys\":[\"%s\"]}"
            .formatted(100 + region, inside));
    // PD may also split this region by itself, at the bounds of the default keyspace.
    List<ByteString> splitKeys = List.of(ByteString.fromHex(inside));
    RegionHeartbeatResponse command;
    do {
      command = pd.commands.poll(30, TimeUnit.SECONDS);
      assertThat(command).as("a split at %s", inside).isNotNull();
    } while (!command.getSplitRegion().getKeysList().equals(splitKeys));
    assertThat(command.getRegionId()).isEqualTo(100 + region);
    pd.send("DELETE", V1 + "/operators/" + (100 + region), "");
  }

  @Test
  void unescapedBytesAreKeptAndTextStaysUtf8() throws IOException {
    pd.post(V1 + "/config/rule_group", "{\"id\":\"组\",\"index\":1}");
    assertThat(pd.get(V1 + "/config/rule_group/%E7%BB%84").get("id").asString()).isEqualTo("组");
    assertThat(getVerbatim("/config/rule_group/组")).contains("200 OK");
    assertThat(getVerbatim("/region/key/键")).contains("\"start_key\": \"E994AE\"");
    assertThat(getVerbatim("/regions/key?key=%8")).contains("400 Bad Request");
    assertThat(pd.send("POST", V1 + "/schedulers", "{\"name\":\"a\",\"start_key\":\"%\"}").body())
        .contains("invalid percent-encoding");
  }

  private static String getVerbatim(String path) throws IOException {
    return PdHarness.getVerbatim(pd.pd(), V1 + path);
  }
}
