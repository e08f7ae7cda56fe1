package io.rutile.coprocessor.corpus;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Randoms;
import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.statistics.Analyze;
import io.rutile.coprocessor.statistics.Checksum;
import io.rutile.proto.tipb.AnalyzeColumnsResp;
import io.rutile.proto.tipb.AnalyzeIndexResp;
import io.rutile.proto.tipb.AnalyzeMixedResp;
import io.rutile.proto.tipb.AnalyzeReq;
import io.rutile.proto.tipb.CMSketch;
import io.rutile.proto.tipb.CMSketchTopN;
import io.rutile.proto.tipb.ChecksumRequest;
import io.rutile.proto.tipb.ChecksumResponse;
import io.rutile.proto.tipb.FMSketch;
import io.rutile.proto.tipb.RowSample;
import io.rutile.proto.tipb.RowSampleCollector;
import io.rutile.proto.tipb.SampleCollector;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Replays recorded ANALYZE and checksum requests over the tables of the executor cases. */
final class StatisticsCases {
  private StatisticsCases() {}

  static CorpusReport replay(Path file) throws IOException {
    CorpusReport report = new CorpusReport();
    boolean checksums = file.getFileName().toString().startsWith("checksum");
    Path data = file.resolveSibling("../executors/data");
    for (RequestBlock block : RequestBlock.read(file)) {
      MemoryRows rows = MemoryRows.read(data.resolve(block.get("data") + ".tsv"));
      String difference;
      try {
        difference = checksums ? checksum(block, rows) : analyze(block, rows);
      } catch (PlanException e) {
        difference = block.find("other_error") == null ? "refused: " + e.getMessage() : null;
      } catch (RuntimeException e) {
        difference = e + " at " + Arrays.asList(e.getStackTrace()).subList(0, 4);
      }
      if (difference == null) {
        report.recordMatch();
      } else {
        report.recordDifference(block.get("case") + "\n    " + difference);
      }
    }
    return report;
  }

  private static @Nullable String checksum(RequestBlock block, MemoryRows rows) throws IOException {
    ChecksumResponse actual =
        Checksum.collect(
            ChecksumRequest.parseFrom(block.bytes("request")), block.ranges(), rows, () -> {});
    return compare(block, ChecksumResponse.parseFrom(response(block)), actual);
  }

  private static byte[] response(RequestBlock block) {
    return block.find("response") == null ? new byte[0] : block.bytes("response");
  }

  private static @Nullable String compare(
      RequestBlock block, MessageLite expected, MessageLite actual) {
    if (block.find("other_error") != null) {
      return "accepted, but should be refused: " + block.get("other_error");
    }
    if (expected.equals(actual)) {
      return null;
    }
    String actualText = actual.toString();
    String expectedText = expected.toString();
    int pos = 0;
    while (pos < Math.min(actualText.length(), expectedText.length())
        && actualText.charAt(pos) == expectedText.charAt(pos)) {
      pos++;
    }
    int from = Math.max(0, pos - 100);
    return "%s%n    instead of%n%s"
        .formatted(
            actualText.substring(from, Math.min(actualText.length(), pos + 100)),
            expectedText.substring(from, Math.min(expectedText.length(), pos + 100)));
  }

  private static @Nullable String analyze(RequestBlock block, MemoryRows rows) throws IOException {
    AnalyzeReq request = AnalyzeReq.parseFrom(block.bytes("request"));
    ByteString actual =
        Analyze.collect(
            request,
            block.ranges(),
            rows,
            Clock.system(),
            Randoms.seeded(1).create("samples"),
            () -> {});
    return switch (request.getTp()) {
      case TypeIndex, TypeCommonHandle, TypeSampleIndex ->
          compare(
              block,
              normalize(AnalyzeIndexResp.parseFrom(response(block))),
              normalize(AnalyzeIndexResp.parseFrom(actual)));
      case TypeColumn, TypeFullSampling ->
          compare(
              block,
              normalize(AnalyzeColumnsResp.parseFrom(response(block))),
              normalize(AnalyzeColumnsResp.parseFrom(actual)));
      case TypeMixed -> {
        AnalyzeMixedResp expected = AnalyzeMixedResp.parseFrom(response(block));
        AnalyzeMixedResp mixed = AnalyzeMixedResp.parseFrom(actual);
        String columns =
            compare(block, normalize(expected.getColumnsResp()), normalize(mixed.getColumnsResp()));
        yield columns != null
            ? columns
            : compare(block, normalize(expected.getIndexResp()), normalize(mixed.getIndexResp()));
      }
    };
  }

  private static AnalyzeIndexResp normalize(AnalyzeIndexResp response) {
    AnalyzeIndexResp.Builder builder =
        response.toBuilder().setCollector(normalize(response.getCollector()));
    return response.hasCms()
        ? builder.setCms(normalize(response.getCms())).build()
        : builder.build();
  }

  private static AnalyzeColumnsResp normalize(AnalyzeColumnsResp response) {
    AnalyzeColumnsResp.Builder builder = response.toBuilder().clearCollectors();
    response.getCollectorsList().forEach(column -> builder.addCollectors(normalize(column)));
    if (response.hasRowCollector()) {
      builder.setRowCollector(normalize(response.getRowCollector()));
    }
    return builder.build();
  }

  private static SampleCollector normalize(SampleCollector collector) {
    SampleCollector.Builder builder =
        collector.toBuilder().setFmSketch(normalize(collector.getFmSketch()));
    return collector.hasCmSketch()
        ? builder.setCmSketch(normalize(collector.getCmSketch())).build()
        : builder.build();
  }

  private static RowSampleCollector normalize(RowSampleCollector collector) {
    RowSampleCollector.Builder builder = collector.toBuilder().clearSamples().clearFmSketch();
    collector.getFmSketchList().forEach(sketch -> builder.addFmSketch(normalize(sketch)));
    collector.getSamplesList().stream()
        .map(sample -> sample.toBuilder().setWeight(0).build())
        .sorted(Comparator.comparing(RowSample::toString))
        .forEach(builder::addSamples);
    return builder.build();
  }

  private static FMSketch normalize(FMSketch sketch) {
    List<Long> hashes = sketch.getHashsetList().stream().sorted().toList();
    return sketch.toBuilder().clearHashset().addAllHashset(hashes).build();
  }

  private static CMSketch normalize(CMSketch sketch) {
    List<CMSketchTopN> sortedTopN =
        sketch.getTopNList().stream().sorted(Comparator.comparing(CMSketchTopN::toString)).toList();
    return sketch.toBuilder().clearTopN().addAllTopN(sortedTopN).build();
  }
}
