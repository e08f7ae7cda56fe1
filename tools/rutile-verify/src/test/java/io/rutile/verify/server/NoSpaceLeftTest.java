package io.rutile.verify.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rutile.cli.testing.OneNode;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.kvrpcpb.RawPutResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a store without reserved space on a small tmpfs that fills up. Writes must fail with
 * disk_full while reads continue, no acknowledged write may be lost, and writes must resume once
 * there is space. Needs permission to mount a file system.
 */
@Tag("night")
class NoSpaceLeftTest {
  private static final int DISK_BYTES = 192 << 20;
  private static final int BALLAST_BYTES = 96 << 20;
  private static final int VALUE_BYTES = 128 << 10;
  private static final int MAX_RESPONSE_SECONDS = 5;

  private enum Outcome {
    ACKNOWLEDGED,
    REJECTED,
    /** The write was in flight when the disk filled up. */
    TIMED_OUT
  }

  @TempDir Path directory;

  private final List<Integer> acknowledged = new ArrayList<>();
  private int next;
  private Path disk;
  private boolean mounted;

  @BeforeEach
  void mount() throws IOException, InterruptedException {
    disk = Files.createDirectory(directory.resolve("disk"));
    mounted = run("mount", "-t", "tmpfs", "-o", "size=" + DISK_BYTES, "none", disk.toString());
    assumeTrue(mounted, "no right to mount a file system");
    Files.write(disk.resolve("ballast"), new byte[BALLAST_BYTES]);
  }

  @AfterEach
  void unmount() throws IOException, InterruptedException {
    if (mounted) {
      assertThat(run("umount", disk.toString())).isTrue();
    }
  }

  @Test
  void writesFailReadsContinueAndNothingIsLost() throws IOException {
    Map<String, String> settings = new HashMap<>();
    settings.put("storage.data-dir", disk.resolve("tikv").toString());
    settings.put("storage.reserve-space", "0MB");
    settings.put("raft-engine.target-file-size", "4MB");
    settings.put("raft-engine.purge-threshold", "32MB");
    try (OneNode node = OneNode.start(directory, settings);
        OneNode.Client client = node.client()) {
      Context context = client.context(key(0));
      await().atMost(120, TimeUnit.SECONDS).until(() -> put(client, context) == Outcome.REJECTED);
      assertThat(acknowledged).isNotEmpty();
      assertNothingLost(client, context);
      Files.delete(disk.resolve("ballast"));
      await()
          .atMost(120, TimeUnit.SECONDS)
          .until(() -> put(client, context) == Outcome.ACKNOWLEDGED);
      assertNothingLost(client, context);
      assertThat(node.fatalErrors).isEmpty();
    }
    try (OneNode node = OneNode.start(directory, settings);
        OneNode.Client client = node.client()) {
      assertNothingLost(client, client.context(key(0)));
    }
  }

  private Outcome put(OneNode.Client client, Context context) {
    int i = next++;
    RawPutRequest put =
        RawPutRequest.newBuilder()
            .setContext(context)
            .setKey(ByteString.copyFrom(key(i)))
            .setValue(ByteString.copyFrom(value(i)))
            .build();
    RawPutResponse response;
    try {
      response =
          client.tikv().withDeadlineAfter(MAX_RESPONSE_SECONDS, TimeUnit.SECONDS).rawPut(put);
    } catch (StatusRuntimeException e) {
      assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.DEADLINE_EXCEEDED);
      return Outcome.TIMED_OUT;
    }
    if (response.hasRegionError()) {
      assertThat(response.getRegionError().hasDiskFull()).as("%s", response).isTrue();
      return Outcome.REJECTED;
    }
    acknowledged.add(i);
    return Outcome.ACKNOWLEDGED;
  }

  private void assertNothingLost(OneNode.Client client, Context context) {
    for (int i : acknowledged) {
      RawGetRequest get =
          RawGetRequest.newBuilder()
              .setContext(context)
              .setKey(ByteString.copyFrom(key(i)))
              .build();
      assertThat(client.tikv().rawGet(get).getValue().toByteArray())
          .as("key %d", i)
          .isEqualTo(value(i));
    }
  }

  private static byte[] key(int i) {
    return "key-%05d".formatted(i).getBytes(UTF_8);
  }

  private static byte[] value(int i) {
    byte[] value = new byte[VALUE_BYTES];
    new Random(i).nextBytes(value);
    return value;
  }

  private static boolean run(String... command) throws IOException, InterruptedException {
    return new ProcessBuilder(command).inheritIO().start().waitFor() == 0;
  }
}
