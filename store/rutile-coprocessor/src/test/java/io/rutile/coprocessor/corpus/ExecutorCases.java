package io.rutile.coprocessor.corpus;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.exec.Query;
import io.rutile.proto.tipb.DAGRequest;
import io.rutile.proto.tipb.SelectResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Replays recorded queries over the tables in {@code data/}. */
final class ExecutorCases {
  private ExecutorCases() {}

  static CorpusReport replay(Path file) throws IOException {
    CorpusReport report = new CorpusReport();
    Map<String, MemoryRows> tables = new HashMap<>();
    for (RequestBlock block : RequestBlock.read(file)) {
      String name = block.get("data");
      if (!tables.containsKey(name)) {
        tables.put(name, MemoryRows.read(file.resolveSibling("data").resolve(name + ".tsv")));
      }
      String difference;
      try {
        difference = difference(block, tables.get(name));
      } catch (PlanException e) {
        difference = block.find("other_error") == null ? "refused: " + e.getMessage() : null;
        if (String.valueOf(e.getMessage()).contains("is not supported in batch mode")
            && difference != null) {
          report.recordMissing(e.getMessage());
          continue;
        }
      } catch (RuntimeException e) {
        difference = e + " at " + Arrays.asList(e.getStackTrace()).subList(0, 4);
      }
      if (difference == null) {
        report.recordMatch();
      } else {
        report.recordDifference(block + "\n    " + difference);
      }
    }
    return report;
  }

  private static @Nullable String difference(RequestBlock block, MemoryRows rows)
      throws IOException {
    Query.Page page = new Query.Page(block.number("paging_size"), 0, block.number("max_keys_read"));
    Query.Result result =
        new Query(
                DAGRequest.parseFrom(block.bytes("request")),
                block.ranges(),
                block.find("local_until") == null
                    ? rows
                    : rows.withLocalRowsBelow(block.bytes("local_until")),
                page,
                Clock.system())
            .run(() -> {});
    if (block.find("other_error") != null) {
      return "accepted, but should be refused: " + block.get("other_error");
    }
    SelectResponse expected = SelectResponse.parseFrom(block.bytes("response"));
    SelectResponse actual = withoutTimes(result.response());
    String consumed = block.find("consumed");
    String scanned = result.scanned() == null ? null : text(result.scanned());
    if (consumed == null ? scanned != null : !consumed.equals(scanned)) {
      return "scanned " + scanned + " instead of " + consumed;
    }
    if (expected.hasError()) {
      return expected.getError().getCode() == actual.getError().getCode()
          ? null
          : "error " + actual.getError() + " instead of " + expected.getError();
    }
    if (withoutTimes(expected).equals(actual)) {
      return null;
    }
    return describe(block, withoutTimes(expected), actual);
  }

  private static String text(KeyRange range) {
    return HexFormat.of().formatHex(range.start()) + " " + HexFormat.of().formatHex(range.end());
  }

  private static SelectResponse withoutTimes(SelectResponse response) {
    SelectResponse.Builder builder = response.toBuilder();
    builder.getExecutionSummariesBuilderList().forEach(summary -> summary.setTimeProcessedNs(0));
    return builder.build();
  }

  private static @Nullable String describe(
      RequestBlock block, SelectResponse expected, SelectResponse actual) {
    List<FieldType> types =
        Arrays.stream(block.get("types").split(" \\| "))
            .filter(type -> !type.isEmpty())
            .map(type -> CorpusType.parse(type).type())
            .toList();
    if (expected.getEncodeType() != actual.getEncodeType()) {
      return "encoding " + actual.getEncodeType() + " instead of " + expected.getEncodeType();
    }
    if (actual.hasError()) {
      return "error " + actual.getError();
    }
    List<String> expectedRows =
        ResponseRows.of(expected.getChunksList(), expected.getEncodeType(), types);
    List<String> actualRows =
        ResponseRows.of(actual.getChunksList(), actual.getEncodeType(), types);
    if ("any".equals(block.find("order"))) {
      expectedRows = expectedRows.stream().sorted().toList();
      actualRows = actualRows.stream().sorted().toList();
    }
    if (!expectedRows.equals(actualRows)) {
      int row = 0;
      while (row < Math.min(expectedRows.size(), actualRows.size())
          && expectedRows.get(row).equals(actualRows.get(row))) {
        row++;
      }
      return "%d rows instead of %d; row %d is%n      %s, not%n      %s"
          .formatted(
              actualRows.size(),
              expectedRows.size(),
              row,
              row < actualRows.size() ? actualRows.get(row) : "missing",
              row < expectedRows.size() ? expectedRows.get(row) : "missing");
    }
    SelectResponse expectedMetadata = expected.toBuilder().clearChunks().build();
    SelectResponse actualMetadata = actual.toBuilder().clearChunks().build();
    if (!expectedMetadata.equals(actualMetadata)) {
      return actualMetadata + "instead of " + expectedMetadata;
    }
    return "any".equals(block.find("order")) || expected.getChunksCount() == actual.getChunksCount()
        ? null
        : actual.getChunksCount() + " chunks instead of " + expected.getChunksCount();
  }
}
