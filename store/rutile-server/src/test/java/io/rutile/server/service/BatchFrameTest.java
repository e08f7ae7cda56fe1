package io.rutile.server.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.tikvpb.BatchCommandsRequest;
import io.rutile.proto.tikvpb.BatchCommandsRequest.Request;
import io.rutile.txn.raw.RawGet;
import io.rutile.txn.raw.RawPoint;
import io.rutile.txn.raw.RawPut;
import java.io.IOException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.Objects;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class BatchFrameTest {
  private static final int FRAMES = 200;
  private static final int CORRUPT_FRAMES = 20_000;

  @Test
  void decodesLikeProtobuf() throws IOException {
    long seed = 7;
    Random random = new Random(seed);
    for (int i = 0; i < FRAMES; i++) {
      assertSame(frame(random, random.nextInt(80)).toByteArray(), "seed " + seed + ", frame " + i);
    }
  }

  @Test
  void corruptFramesAreDecodedOrRejectedLikeProtobuf() {
    long seed = 11;
    Random random = new Random(seed);
    int rejected = 0;
    for (int i = 0; i < CORRUPT_FRAMES; i++) {
      byte[] bytes = frame(random, 1 + random.nextInt(4)).toByteArray();
      for (int change = random.nextInt(3); change >= 0; change--) {
        bytes[random.nextInt(bytes.length)] =
            (byte) random.nextInt(random.nextBoolean() ? 64 : 256);
      }
      if (random.nextInt(4) == 0) {
        bytes = Arrays.copyOf(bytes, random.nextInt(bytes.length));
      }
      String where = "seed " + seed + ", frame " + i;
      byte[] corrupt = bytes;
      try {
        BatchCommandsRequest.parseFrom(corrupt);
      } catch (InvalidProtocolBufferException e) {
        rejected++;
        assertThatThrownBy(() -> decode(corrupt))
            .as(where)
            .isInstanceOf(InvalidProtocolBufferException.class);
        continue;
      }
      try {
        assertSame(corrupt, where);
      } catch (IOException e) {
        throw new AssertionError(where, e);
      }
    }
    assertThat(rejected).isBetween(CORRUPT_FRAMES / 100, CORRUPT_FRAMES * 99 / 100);
  }

  @Test
  void overlongVarintsAreRejectedAsByProtobuf() {
    byte[] bytes =
        HexFormat.of()
            .parseHex(
                "120108"
                    + "9802afbf92ffafbf92ff81bdea826b12036b65791a036b65790a246a220a1b0884021204080110051a0508850210019802afbf92ff81bdea826b12036b65790a05fa0f0208091203010203");
    assertThatThrownBy(() -> BatchCommandsRequest.parseFrom(bytes))
        .isInstanceOf(InvalidProtocolBufferException.class);
    assertThatThrownBy(() -> decode(bytes)).isInstanceOf(InvalidProtocolBufferException.class);
  }

  @Test
  void repeatedFieldsOfAGetAreMerged() throws IOException {
    RawGetRequest first = RawGetRequest.newBuilder().setContext(context(4)).setCf("lock").build();
    RawGetRequest second =
        RawGetRequest.newBuilder()
            .setContext(Context.newBuilder().setTerm(9))
            .setKey(ByteString.copyFromUtf8("k"))
            .setUnknownFields(
                UnknownFieldSet.newBuilder()
                    .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
                    .build())
            .build();
    ByteString both = first.toByteString().concat(second.toByteString());
    byte[] bytes =
        raw(1, raw(Request.RAWGET_FIELD_NUMBER, both))
            .concat(BatchCommandsRequest.newBuilder().addRequestIds(5).build().toByteString())
            .toByteArray();
    RawPoint get = decode(bytes).point(0);
    assertThat(get).isInstanceOf(RawGet.class);
    assertThat(get.context().getTerm()).isEqualTo(9);
    assertSame(bytes, "merged");
  }

  @Test
  void lastCommandOfAnItemWins() throws IOException {
    Request get = Request.newBuilder().setRawGet(RawGetRequest.newBuilder()).build();
    Request put = Request.newBuilder().setRawPut(RawPutRequest.newBuilder().setTtl(3)).build();
    ByteString item = get.toByteString().concat(put.toByteString());
    ByteString ids = BatchCommandsRequest.newBuilder().addRequestIds(5).build().toByteString();
    BatchFrame frame = decode(raw(1, item).concat(ids).toByteArray());
    assertThat(frame.point(0)).isNull();
    assertThat(frame.otherRequests()).containsExactly(put);
  }

  @Test
  void repeatedFieldsOfAPutAreMerged() throws IOException {
    ByteString first =
        RawPutRequest.newBuilder()
            .setContext(context(4))
            .setTtl(5)
            .setForCas(true)
            .build()
            .toByteString();
    ByteString second =
        RawPutRequest.newBuilder()
            .setContext(Context.newBuilder().setTerm(9))
            .setValue(ByteString.copyFromUtf8("v"))
            .build()
            .toByteString();
    ByteString notForCas =
        UnknownFieldSet.newBuilder()
            .addField(
                RawPutRequest.FOR_CAS_FIELD_NUMBER,
                UnknownFieldSet.Field.newBuilder().addVarint(0).build())
            .build()
            .toByteString();
    ByteString all = first.concat(second).concat(notForCas);
    byte[] bytes =
        raw(1, raw(Request.RAWPUT_FIELD_NUMBER, all))
            .concat(BatchCommandsRequest.newBuilder().addRequestIds(5).build().toByteString())
            .toByteArray();
    assertThat(decode(bytes).point(0)).isInstanceOf(RawPut.class);
    assertSame(bytes, "merged");
  }

  @Test
  void consecutiveEqualContextsAreShared() throws IOException {
    BatchCommandsRequest.Builder frame = BatchCommandsRequest.newBuilder();
    for (int region : new int[] {1, 1, 2, 1}) {
      frame
          .addRequestIds(region)
          .addRequests(
              Request.newBuilder()
                  .setRawGet(RawGetRequest.newBuilder().setContext(context(region))));
    }
    BatchFrame decoded = decode(frame.build().toByteArray());
    assertThat(contextOf(decoded, 1)).isSameAs(contextOf(decoded, 0));
    assertThat(contextOf(decoded, 2)).isEqualTo(context(2));
    assertThat(contextOf(decoded, 3)).isEqualTo(context(1));
  }

  private static @Nullable Context contextOf(BatchFrame frame, int index) {
    RawPoint get = frame.point(index);
    return get == null ? null : get.context();
  }

  private static void assertSame(byte[] bytes, String where) throws IOException {
    BatchCommandsRequest expected = BatchCommandsRequest.parseFrom(bytes);
    BatchFrame frame = decode(bytes);
    int count = Math.min(expected.getRequestsCount(), expected.getRequestIdsCount());
    assertThat(frame.count()).as(where).isEqualTo(count);
    Iterator<Request> others = frame.otherRequests().iterator();
    for (int i = 0; i < count; i++) {
      assertThat(frame.id(i)).as(where).isEqualTo(expected.getRequestIds(i));
      Request expectedItem = expected.getRequests(i);
      switch (frame.point(i)) {
        case null -> assertThat(others.next()).as(where).isEqualTo(expectedItem);
        case RawGet get -> assertSame(get, expectedItem, where);
        case RawPut put -> assertSame(put, expectedItem, where);
      }
    }
    assertThat(frame.encoded()).isEqualTo(bytes);
  }

  private static void assertSame(RawGet get, Request item, String where) {
    RawGetRequest expectedItem = item.getRawGet();
    assertThat(item.hasRawGet()).as(where).isTrue();
    assertThat(get.context()).as(where).isEqualTo(expectedItem.getContext());
    assertThat(get.key()).as(where).isEqualTo(expectedItem.getKey().toByteArray());
    assertThat(get.cf()).as(where).isEqualTo(expectedItem.getCf());
  }

  private static void assertSame(RawPut put, Request item, String where) {
    RawPutRequest expectedItem = item.getRawPut();
    assertThat(item.hasRawPut()).as(where).isTrue();
    assertThat(expectedItem.getForCas()).as(where).isFalse();
    assertThat(put.context()).as(where).isEqualTo(expectedItem.getContext());
    assertThat(put.key()).as(where).isEqualTo(expectedItem.getKey().toByteArray());
    assertThat(put.value()).as(where).isEqualTo(expectedItem.getValue().toByteArray());
    assertThat(put.cf()).as(where).isEqualTo(expectedItem.getCf());
    assertThat(put.ttl()).as(where).isEqualTo(expectedItem.getTtl());
  }

  private static BatchCommandsRequest frame(Random random, int items) {
    BatchCommandsRequest.Builder frame = BatchCommandsRequest.newBuilder();
    for (int i = 0; i < items; i++) {
      frame.addRequestIds(random.nextLong() >>> random.nextInt(Long.SIZE));
      Request.Builder item = Request.newBuilder();
      byte[] key = new byte[random.nextInt(40)];
      random.nextBytes(key);
      switch (random.nextInt(15)) {
        case 12 ->
            item.getGetBuilder()
                .setContext(context(random.nextInt(3)))
                .setVersion(random.nextLong());
        case 13 -> item.getCommitBuilder().setContext(context(1)).addKeys(ByteString.copyFrom(key));
        case 14 ->
            item.getCoprocessorBuilder().setContext(context(2)).setData(ByteString.copyFrom(key));
        case 0 -> item.setGet(GetRequest.newBuilder().setKey(ByteString.copyFrom(key)));
        case 1 -> item.setRawPut(RawPutRequest.newBuilder().setKey(ByteString.copyFrom(key)));
        case 2 -> item.setRawGet(RawGetRequest.newBuilder().setCf("write"));
        case 3, 4, 5, 6 ->
            item.setRawPut(
                RawPutRequest.newBuilder()
                    .setContext(context(random.nextInt(3)))
                    .setKey(ByteString.copyFrom(key))
                    .setValue(ByteString.copyFrom(new byte[random.nextInt(9)]))
                    .setCf(random.nextBoolean() ? "" : "default")
                    .setTtl(random.nextInt(3))
                    .setForCas(random.nextInt(4) == 0));
        default ->
            item.setRawGet(
                RawGetRequest.newBuilder()
                    .setContext(context(random.nextInt(3)))
                    .setKey(ByteString.copyFrom(key)));
      }
      frame.addRequests(item);
    }
    return frame.build();
  }

  private static Context context(int region) {
    return Context.newBuilder()
        .setRegionId(region)
        .setRegionEpoch(RegionEpoch.newBuilder().setConfVer(1).setVersion(300))
        .setPeer(Peer.newBuilder().setId(3).setStoreId(1))
        .build();
  }

  private static ByteString raw(int field, ByteString payload) {
    return UnknownFieldSet.newBuilder()
        .addField(field, UnknownFieldSet.Field.newBuilder().addLengthDelimited(payload).build())
        .build()
        .toByteString();
  }

  private static BatchFrame decode(byte[] encoded) throws IOException {
    return BatchFrame.decode(encoded, Long.MAX_VALUE);
  }

  @Test
  void countsTheDecodedItemsOfAFrameOfAnySize() throws IOException {
    for (int keys : new int[] {10, 1_000, 50_000}) {
      BatchCommandsRequest.Builder request = BatchCommandsRequest.newBuilder().addRequestIds(1);
      var commit = request.addRequestsBuilder().getCommitBuilder();
      for (int i = 0; i < keys; i++) {
        commit.addKeys(ByteString.copyFrom(new byte[10]));
      }
      assertThat(decode(request.build().toByteArray()).decodedBytes()).isGreaterThan(160L * keys);
    }
  }

  @Test
  void skipsItemsThatWouldExceedTheMemoryLimit() throws IOException {
    BatchCommandsRequest.Builder request = BatchCommandsRequest.newBuilder();
    for (int valueBytes : new int[] {1 << 20, 2 << 20, 1 << 20, 10}) {
      request.addRequestIds(request.getRequestsCount());
      request
          .addRequestsBuilder()
          .getRawPutBuilder()
          .setValue(ByteString.copyFrom(new byte[valueBytes]));
    }
    long limit = 4 << 20;
    BatchFrame frame = BatchFrame.decode(request.build().toByteArray(), limit);
    assertThat(frame.count()).isEqualTo(4);
    assertThat(frame.point(0)).isInstanceOf(RawPut.class);
    assertThat(Objects.requireNonNull(frame.skipped(1)).excessiveBytes()).isGreaterThan(limit);
    assertThat(Objects.requireNonNull(frame.skipped(2)).excessiveBytes()).isZero();
    assertThat(frame.point(3)).isInstanceOf(RawPut.class);
    assertThat(frame.decodedBytes()).isLessThanOrEqualTo(limit);
  }
}
