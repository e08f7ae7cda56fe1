package io.rutile.cli.pdctl;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.pd.http.UnknownField;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests placement rule files in various encodings and with common mistakes. */
class RuleFilesTest {
  private static final String RULES =
      """
      [{
        "group_id": "zürich", "id": "ssd", "role": "voter",
        "count": 3,
        "label_constraints": [{"key": "disk", "op": "in", "values": ["ssd"]}]
      }]
      """;

  @TempDir Path directory;

  private JsonFile read(String text, Charset charset) throws IOException {
    Path file = Files.writeString(directory.resolve("rules.json"), text, charset);
    return JsonFile.read(file.toString(), UnknownField.PLACEMENT_RULE_FIELDS);
  }

  @ParameterizedTest
  @CsvSource({"UTF-8,true", "UTF-16LE,true", "UTF-16BE,true", "UTF-16LE,false", "UTF-32LE,true"})
  void everyUnicodeEncodingGivesTheSameRules(String charset, boolean bom) throws IOException {
    String text = (bom ? "\uFEFF" : "") + RULES.replace("\n", "\r\n");
    JsonFile file = read(text, Charset.forName(charset));
    assertThat(file.root()).isEqualTo(read(RULES, UTF_8).root());
    assertThat(file.root().at("/0/group_id").asString()).isEqualTo("zürich");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          label_constraints | label_constraint  | line 4: unknown field "label_constraint"; did you mean "label_constraints"?
          "count"           | "COUNT"           | line 3: unknown field "COUNT"; did you mean "count"?
          "values"          | "value"           | line 4: unknown field "value"; did you mean "values"?
          "ssd"]}]          | "ssd"]}],         | line 5, column 1: Unexpected character
          "count": 3,       | "count": 3        | line 4, column 3: Unexpected character
          "count": 3,       | "id": "hdd",      | line 3, column 7: Duplicate Object property "id"
          "count": 3,       | // three replicas | line 3, column 3: Unexpected character
          """)
  void mistakeGivesAOneLineErrorWithItsPosition(String right, String wrong, String message) {
    assertThatThrownBy(() -> read(RULES.replace(right, wrong), UTF_8))
        .hasMessageContainingAll("rules.json", message)
        .hasMessageNotContaining("\n");
  }

  @Test
  void aLegacyEncodingIsRejectedRatherThanGuessed() {
    assertThatThrownBy(() -> read(RULES, ISO_8859_1)).hasMessageContainingAll("line 2", "UTF-8");
  }

  @Test
  void unknownFieldThatIsNotATypoIsOnlyReported() throws IOException {
    assertThat(read(RULES.replace("\"count\"", "\"comment\": 1, \"count\""), UTF_8).ignored())
        .containsExactly(new UnknownField(3, "comment", null));
  }
}
