package io.rutile.verify.cluster;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import io.rutile.proto.kvrpcpb.APIVersion;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * A cluster's API version and its tables. API V1 keeps raw and transactional keys under different
 * prefixes, and V1TTL has only raw keys. API V2 has TiDB's keys as well as the keys of two
 * keyspaces.
 */
record Layout(APIVersion api, List<Table> txnTables, List<Table> rawTables) {
  /** The keyspace that is registered in PD by name, under API V2. */
  static final KeyspaceMeta KEYSPACE = KeyspaceMeta.newBuilder().setId(1).setName("orders").build();

  static Layout generate(SplittableRandom random) {
    return switch (random.nextInt(8)) {
      case 0 -> of(APIVersion.V1TTL, List.of(), List.of("\1", "r"), random);
      case 1, 2, 3 ->
          of(APIVersion.V2, List.of("", "x\0\0\1", "x\0\1\377"), List.of("r\0\0\1a"), random);
      case 4, 5 -> of(APIVersion.V1, List.of("", "", ""), List.of("r"), random);
      default -> of(APIVersion.V1, List.of("", "", ""), List.of(), random);
    };
  }

  private static Layout of(
      APIVersion api, List<String> keyspaces, List<String> raw, SplittableRandom random) {
    List<Table> txnTables = new ArrayList<>();
    for (String keyspace : keyspaces) {
      // Queries need keys in TiDB's table format. Only a table ID that starts with 0x80 can be one
      // of TiDB's own.
      String id =
          (random.nextInt(3) == 0 ? "\200" : "\377") + "\0".repeat(6) + (char) txnTables.size();
      txnTables.add(Table.generate(keyspace + "t" + id + "_r", false, random));
    }
    return new Layout(
        api,
        List.copyOf(txnTables),
        raw.stream().map(prefix -> Table.generate(prefix, true, random)).toList());
  }

  boolean hasTransactions() {
    return !txnTables.isEmpty();
  }

  List<Table> tables() {
    return Stream.concat(txnTables.stream(), rawTables.stream()).toList();
  }

  List<String> keys() {
    return tables().stream().flatMap(table -> table.keys().stream()).toList();
  }

  List<String> txnKeys() {
    return txnTables.stream().flatMap(table -> table.keys().stream()).toList();
  }

  List<String> rawKeys() {
    return rawTables.stream().flatMap(table -> table.keys().stream()).toList();
  }

  /** Derives a split key from random bytes: either a table key or its immediate successor. */
  byte[] boundary(byte[] randomBytes) {
    SplittableRandom random = new SplittableRandom(Arrays.hashCode(randomBytes));
    String key = RandomChoices.oneOf(random, RandomChoices.oneOf(random, tables()).keys());
    return KeyCodec.encode(Latin1.bytes(random.nextBoolean() ? key : key + '\0'));
  }
}
