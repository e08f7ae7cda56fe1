package io.rutile.coprocessor.corpus;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.exec.Query;
import io.rutile.proto.tipb.ColumnInfo;
import io.rutile.proto.tipb.DAGRequest;
import io.rutile.proto.tipb.EncodeType;
import io.rutile.proto.tipb.ExecType;
import io.rutile.proto.tipb.Executor;
import io.rutile.proto.tipb.IndexScan;
import io.rutile.proto.tipb.TableScan;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;

/**
 * Replays recorded values, stored in both row formats and in an index, and checks their encoding in
 * responses.
 */
final class CodecCases {
  private static final HexFormat HEX = HexFormat.of();

  /** The keys of row 1 and index 1 of table 1. */
  private static final String ROW = "7480000000000000015f728000000000000001";

  private static final String INDEX = "7480000000000000015f698000000000000001";

  private CodecCases() {}

  static CorpusReport replay(Path file) throws IOException {
    CorpusReport report = new CorpusReport();
    for (String line : CorpusFiles.read(file).split("\n")) {
      if (line.startsWith("#")) {
        continue;
      }
      String[] cells = line.split("\t", -1);
      String type = cells[0].substring(0, cells[0].indexOf(':'));
      String rowV2 =
          cells[3].equals("-")
              ? "80000000010002"
              : "80000100000002" + shortHex(cells[3].length() / 2) + cells[3];
      String rowV1 = "0804" + cells[1];
      StringBuilder differences = new StringBuilder();
      check(differences, "v1", type, ROW, rowV1, EncodeType.TypeDefault, cells[4]);
      check(differences, "v1", type, ROW, rowV1, EncodeType.TypeChunk, cells[5]);
      check(differences, "v2", type, ROW, rowV2, EncodeType.TypeChunk, cells[5]);
      if (!cells[2].equals("-")) {
        check(differences, "index", type, INDEX + cells[2], "30", EncodeType.TypeChunk, cells[5]);
      }
      if (differences.isEmpty()) {
        report.recordMatch();
      } else {
        report.recordDifference(cells[0] + differences);
      }
    }
    return report;
  }

  private static String shortHex(int number) {
    return HEX.toHexDigits((byte) number) + HEX.toHexDigits((byte) (number >> 8));
  }

  private static void check(
      StringBuilder differences,
      String form,
      String type,
      String key,
      String value,
      EncodeType encoding,
      String expected) {
    String actual;
    try {
      actual =
          read(CorpusType.parse(type).type(), HEX.parseHex(key), HEX.parseHex(value), encoding);
    } catch (IOException | RuntimeException e) {
      actual = e.toString();
    }
    if (!actual.equals(expected)) {
      differences.append("\n    %s %s: %s, not %s".formatted(form, encoding, actual, expected));
    }
  }

  private static String read(FieldType type, byte[] key, byte[] value, EncodeType encoding)
      throws IOException {
    MemoryRows rows = new MemoryRows();
    rows.put(key, value);
    ColumnInfo column =
        ColumnInfo.newBuilder()
            .setColumnId(2)
            .setTp(type.tp())
            .setFlag(type.flag())
            .setColumnLen(type.flen())
            .setDecimal(type.decimal())
            .setCollation(type.collate())
            .addAllElems(type.elems())
            .build();
    boolean index = key.length > ROW.length() / 2;
    Executor scan =
        index
            ? Executor.newBuilder()
                .setTp(ExecType.TypeIndexScan)
                .setIdxScan(IndexScan.newBuilder().setTableId(1).setIndexId(1).addColumns(column))
                .build()
            : Executor.newBuilder()
                .setTp(ExecType.TypeTableScan)
                .setTblScan(TableScan.newBuilder().setTableId(1).addColumns(column))
                .build();
    DAGRequest request =
        DAGRequest.newBuilder()
            .addExecutors(scan)
            .addOutputOffsets(0)
            .setEncodeType(encoding)
            .build();
    byte[] start = HEX.parseHex((index ? INDEX : ROW.substring(0, 22)) + "00");
    byte[] end = HEX.parseHex((index ? INDEX : ROW.substring(0, 22)) + "ff");
    Query query =
        new Query(
            request,
            List.of(new KeyRange(start, end)),
            rows,
            new Query.Page(0, 0, 0),
            Clock.system());
    ByteArrayOutputStream response = new ByteArrayOutputStream();
    for (var chunk : query.run(() -> {}).response().getChunksList()) {
      ByteString data = chunk.getRowsData();
      data.writeTo(response);
    }
    return HEX.formatHex(response.toByteArray());
  }
}
