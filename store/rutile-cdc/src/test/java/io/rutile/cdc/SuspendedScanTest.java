package io.rutile.cdc;

import static io.rutile.cdc.CdcFixture.prewrite;
import static io.rutile.cdc.CdcFixture.request;
import static io.rutile.proto.cdcpb.Event.LogType.INITIALIZED;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.Seeds;
import io.rutile.cdc.CdcFixture.Client;
import io.rutile.proto.cdcpb.ChangeDataRequest.KvAPI;
import io.rutile.proto.cdcpb.Event.Row;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.txn.raw.RawEntries;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * Checks that a suspended scan has no cursor open, and sends the same rows as one that is never
 * suspended.
 */
class SuspendedScanTest {
  private static final long LARGE_QUOTA = 1 << 30;

  /** A quota that is too small for two rows, so a scan suspends after each row. */
  private static final long SMALL_QUOTA = 1 << 10;

  private static final long CHECKPOINT = 100;

  @Seeds(2)
  void transactionalScan(long seed) {
    compare(seed, KvAPI.TiDB);
  }

  @Seeds(2)
  void rawScan(long seed) {
    compare(seed, KvAPI.RawKV);
  }

  @Test
  void subscriptionEndsIfTheSafePointPassesASuspendedScan() {
    CdcFixture cdc = new CdcFixture(SMALL_QUOTA);
    write(cdc, new SplittableRandom(1), KvAPI.TiDB);
    Client client = cdc.subscribe(CHECKPOINT);
    cdc.safePoint = CHECKPOINT + 1;

    assertThat(client.read().types()).doesNotContain(INITIALIZED);
    assertThat(client.errors)
        .containsExactly(CdcErrors.checkpointBelowSafePoint(CHECKPOINT, CHECKPOINT + 1));
  }

  @Test
  void aScanFromCheckpointZeroClosesItsCursorsToo() {
    CdcFixture cdc = new CdcFixture(SMALL_QUOTA);
    write(cdc, new SplittableRandom(1), KvAPI.TiDB);
    Client client = cdc.subscribe(0);

    assertThat(cdc.cursors.count()).isZero();
    assertThat(client.read().types()).endsWith(INITIALIZED);
    assertThat(cdc.cursors.count()).isZero();
  }

  private static void compare(long seed, KvAPI api) {
    List<Row> expected = scan(new CdcFixture(LARGE_QUOTA), seed, api);
    assertThat(expected).hasSizeGreaterThan(700);
    assertThat(scan(new CdcFixture(SMALL_QUOTA), seed, api)).isEqualTo(expected);
    assertThat(scan(new CdcFixture(LARGE_QUOTA, 50_000), seed, api)).isEqualTo(expected);
  }

  /** The fixture has one thread, so a scan that is not finished between reads is waiting. */
  private static List<Row> scan(CdcFixture cdc, long seed, KvAPI api) {
    write(cdc, new SplittableRandom(seed), api);
    Client client = cdc.connect();
    client.connection.request(request(1, CHECKPOINT).setKvApi(api).build());
    for (int reads = 0; reads < 10_000 && !client.types().contains(INITIALIZED); reads++) {
      assertThat(cdc.cursors.count()).isZero();
      client.readOne();
    }
    assertThat(client.errors).isEmpty();
    assertThat(client.types()).endsWith(INITIALIZED);
    return client.rows;
  }

  /** Writes many keys with a few versions, one key with many versions, and some locks. */
  private static void write(CdcFixture cdc, SplittableRandom random, KvAPI api) {
    RawEntries raw = new RawEntries(APIVersion.V2);
    for (long ts = 2; ts <= 2000; ts += 2) {
      int key = random.nextInt(3) == 0 ? 300 : random.nextInt(1000);
      int length = random.nextInt(1, 600);
      if (api == KvAPI.RawKV) {
        byte[] rawKey = {'r', 0, 0, 0, (byte) (key >> 8), (byte) key};
        cdc.apply(List.of(raw.put(rawKey, new byte[length], 0, 0, ts)), false);
      } else {
        cdc.put("k" + key, length, ts);
      }
    }
    for (int lock = 0; api == KvAPI.TiDB && lock < 20; lock++) {
      cdc.apply(prewrite("k" + random.nextInt(1000), random.nextInt(600), 3000 + lock, 0), false);
    }
  }
}
