package io.rutile.server.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.base.testing.Seeds;
import io.rutile.proto.kvrpcpb.Context;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class ContextCacheTest {
  private final ContextCache cache = new ContextCache();

  @Test
  void theStatementsOfOneClientShareAContext() throws IOException {
    SplittableRandom random = new SplittableRandom(1);
    Context first = decode(context(7, random).toByteArray());

    assertThat(decode(context(7, random).toByteArray())).isSameAs(first);
    assertThat(first.getResourceControlContext().getResourceGroupName()).isEqualTo("group");
    assertThat(decode(context(8, random).toByteArray()).getRegionId()).isEqualTo(8);
  }

  @Test
  void lockListsBelongToTheirOwnRequest() throws IOException {
    Context plain = ContextCache.reduced(context(7, new SplittableRandom(1)));
    Context first = plain.toBuilder().addResolvedLocks(5).addCommittedLocks(6).build();
    Context second = plain.toBuilder().addResolvedLocks(8).addResolvedLocks(9).build();

    for (Context sent : List.of(first, second, plain, first)) {
      assertThat(decode(sent.toByteArray())).isEqualTo(sent);
    }
  }

  /** A malformed field that is dropped may go unnoticed, and nothing else may differ. */
  @Seeds(3)
  void aCorruptContextMeansWhatProtobufReads(long seed) throws IOException {
    SplittableRandom random = new SplittableRandom(seed);
    for (int i = 0; i < 20_000; i++) {
      Context sent = context(random.nextInt(3), random);
      byte[] bytes =
          (random.nextBoolean()
                  ? sent
                  : sent.toBuilder()
                      .addResolvedLocks(random.nextLong())
                      .addCommittedLocks(i)
                      .build())
              .toByteArray();
      bytes[random.nextInt(bytes.length)] = (byte) random.nextInt(256);
      byte[] corrupt =
          random.nextInt(8) == 0 ? Arrays.copyOf(bytes, random.nextInt(bytes.length)) : bytes;
      Context wanted;
      try {
        wanted = ContextCache.reduced(Context.parseFrom(corrupt));
      } catch (InvalidProtocolBufferException e) {
        assertThat(catchThrowable(() -> decode(corrupt)))
            .satisfiesAnyOf(
                thrown -> assertThat(thrown).isNull(),
                thrown -> assertThat(thrown).isInstanceOf(InvalidProtocolBufferException.class));
        continue;
      }
      assertThat(ContextCache.reduced(decode(corrupt)))
          .as("seed %d, context %d", seed, i)
          .isEqualTo(wanted);
    }
  }

  private Context decode(byte[] bytes) throws IOException {
    return cache.decode(bytes, 0, bytes.length);
  }

  private static Context context(long region, SplittableRandom random) {
    Context.Builder context =
        Context.newBuilder()
            .setRegionId(region)
            .setRequestSource("leader_external_Select")
            .setClusterId(-5)
            .setTaskId(random.nextLong())
            .setTraceId(ByteString.copyFromUtf8("trace " + random.nextInt()));
    context.getRegionEpochBuilder().setVersion(300);
    context.getSourceStmtBuilder().setStmtId(random.nextLong());
    context
        .getResourceControlContextBuilder()
        .setResourceGroupName("group")
        .setOverridePriority(8)
        .getPenaltyBuilder()
        .setRRU(random.nextDouble());
    return context.build();
  }
}
