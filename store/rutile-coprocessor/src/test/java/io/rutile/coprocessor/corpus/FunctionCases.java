package io.rutile.coprocessor.corpus;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.expr.Expression;
import io.rutile.coprocessor.expr.ExpressionCompiler;
import io.rutile.coprocessor.function.Functions;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Replays recorded function calls, one per line: {@code signature, context, result type,
 * argument..., =>, result, warnings}. Unless the context says otherwise, each runs three ways: with
 * columns as arguments, with constants, and with one column followed by constants.
 */
final class FunctionCases {
  private static final List<String> SIGNATURES =
      List.of(System.getProperty("rutile.corpus.signature", "").split(","));
  private static final ExpressionCompiler COMPILER = new ExpressionCompiler(Functions.all());

  private FunctionCases() {}

  static CorpusReport replay(Path file) throws IOException {
    CorpusReport report = new CorpusReport();
    for (String line : CorpusFiles.read(file).split("\n")) {
      String[] cells = line.split("\t", -1);
      if (!line.startsWith("#") && (SIGNATURES.contains("") || SIGNATURES.contains(cells[0]))) {
        replay(line, cells, report);
      }
    }
    return report;
  }

  private static void replay(String line, String[] cells, CorpusReport report) {
    ScalarFuncSig signature = ScalarFuncSig.valueOf(cells[0]);
    if (Functions.all().find(signature) == null) {
      report.recordMissing(cells[0]);
      return;
    }
    int arrow = Arrays.asList(cells).indexOf("=>");
    CorpusContext context = CorpusContext.parse(cells[1]);
    Map<String, List<String>> mismatches = new LinkedHashMap<>();
    try {
      String expected = expected(cells, arrow);
      for (String form : context.forms()) {
        String actual = new Call(signature, context, cells, arrow).run(form);
        if (!normalizeError(actual).equals(normalizeError(expected))) {
          mismatches.computeIfAbsent(actual, key -> new ArrayList<>()).add(form);
        }
      }
    } catch (UnsupportedOperationException e) {
      report.recordMissing(String.valueOf(e.getMessage()));
      return;
    }
    if (mismatches.isEmpty()) {
      report.recordMatch();
    } else {
      report.recordDifference(line.replace('\t', ' ') + "\n    " + mismatches);
    }
  }

  private static String expected(String[] cells, int arrow) {
    String result = cells[arrow + 1];
    String value =
        result.equals("NULL") || result.startsWith("ERROR:") || result.startsWith("REJECT:")
            ? PlainValues.normalizeText(result)
            : CorpusValue.of(CorpusType.parse(cells[2]).type()).normalize(result);
    return value + "  " + PlainValues.normalizeText(cells[arrow + 2]);
  }

  /** Strips the error messages that are specific to TiKV. */
  private static String normalizeError(String text) {
    return text.replaceFirst("(?s)^(REJECT|ERROR:10000):'.*", "$1");
  }

  /** One call in one form. */
  private record Call(ScalarFuncSig signature, CorpusContext context, String[] cells, int arrow) {
    String run(String form) {
      EvalContext evaluation;
      String value;
      try {
        evaluation = context.newEvalContext();
        value = evaluate(evaluation, form, 1).getFirst();
      } catch (PlanException e) {
        return "REJECT:" + text(e.getMessage()) + "  -";
      } catch (EvalException e) {
        return "ERROR:" + e.mysqlCode() + ":" + text(e.getMessage()) + "  -";
      } catch (UnsupportedOperationException e) {
        throw e;
      } catch (RuntimeException e) {
        return e
            + " at "
            + Arrays.asList(e.getStackTrace()).subList(0, Math.min(3, e.getStackTrace().length));
      }
      // Several identical rows must give the same result as one.
      List<String> repeatedResults = evaluate(context.newEvalContext(), form, 3);
      if (!repeatedResults.equals(List.of(value, value, value))) {
        return "three rows give " + repeatedResults;
      }
      return value + "  " + warnings(evaluation);
    }

    private List<String> evaluate(EvalContext evaluation, String form, int rows) {
      List<Expression> arguments = new ArrayList<>();
      List<Column> input = new ArrayList<>();
      for (int i = 3; i < arrow; i++) {
        int colon = cells[i].indexOf(':');
        CorpusType type = CorpusType.parse(cells[i].substring(0, colon));
        String text = cells[i].substring(colon + 1);
        boolean constant =
            type.constant() || form.equals("const") || (form.equals("column+const") && i > 3);
        Column column =
            constant ? Column.constant(type.type().evalType()) : Column.of(type.type().evalType());
        for (int row = 0; row < (constant ? 1 : rows); row++) {
          if (text.equals("NULL")) {
            column.appendNull();
          } else {
            CorpusValue.of(type.type()).append(evaluation, text, type.type(), column);
          }
        }
        arguments.add(
            constant
                ? new Expression.Constant(type.type(), column)
                : new Expression.Reference(type.type(), input.size()));
        input.add(column);
      }
      CorpusType type = CorpusType.parse(cells[2]);
      Column result =
          COMPILER
              .call(signature, type.type(), arguments, context.metadata())
              .evaluate(evaluation, input.toArray(Column[]::new), rows);
      List<String> values = new ArrayList<>();
      for (int row = 0; row < rows; row++) {
        values.add(
            result.isNull(row)
                ? "NULL"
                : CorpusValue.of(type.type()).print(result, row, type.type()));
      }
      if (result.size() != rows) {
        values.add(result.size() + " values");
      }
      return values;
    }

    private static String warnings(EvalContext evaluation) {
      if (evaluation.warningCount() == 0) {
        return "-";
      }
      List<String> warnings = new ArrayList<>();
      evaluation.warnings().forEach(w -> warnings.add(w.code() + ":" + text(w.message())));
      if (evaluation.warningCount() > warnings.size()) {
        warnings.add("count=" + evaluation.warningCount());
      }
      return String.join("|", warnings);
    }

    private static String text(String message) {
      return PlainValues.quote(message.getBytes(StandardCharsets.UTF_8));
    }
  }
}
