package io.rutile.coprocessor.collation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.coprocessor.corpus.CorpusFiles;
import io.rutile.coprocessor.type.Utf8;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Sort keys recorded from TiKV, one column per collation. */
class SortKeyTest {
  private record Text(byte[] bytes, List<String> keys) {}

  @Test
  void keysMatchTikv() throws IOException {
    List<Integer> ids = new ArrayList<>();
    List<String> mismatches = new ArrayList<>();
    for (Text text : texts(ids)) {
      for (int i = 0; i < ids.size(); i++) {
        String expected = text.keys.get(i);
        byte[] key = Collation.of(ids.get(i)).sortKey(text.bytes, 0, text.bytes.length);
        String actual = HexFormat.of().formatHex(key);
        if (!actual.equals(expected)) {
          mismatches.add(
              ids.get(i)
                  + " '"
                  + new String(text.bytes, UTF_8)
                  + "': "
                  + expected
                  + ", not "
                  + actual);
        }
      }
    }
    assertThat(mismatches).isEmpty();
  }

  @Test
  void orderAndHashesAgreeWithTheKeys() throws IOException {
    List<Integer> ids = new ArrayList<>();
    List<Text> texts = texts(ids);
    for (int i = 0; i < ids.size(); i++) {
      Collation collation = Collation.of(ids.get(i));
      for (int j = 1; j < texts.size(); j++) {
        Text left = texts.get(j - 1);
        for (int step = 0; step < 5 && j + step < texts.size(); step++) {
          Text right = texts.get(j + step);
          String leftKey = left.keys.get(i);
          String rightKey = right.keys.get(i);
          if (!Utf8.isValid(left.bytes, 0, left.bytes.length)
              || !Utf8.isValid(right.bytes, 0, right.bytes.length)) {
            continue;
          }
          int order =
              collation.compare(
                  left.bytes, 0, left.bytes.length, right.bytes, 0, right.bytes.length);
          assertThat(Integer.signum(order))
              .as(
                  "%s: %s, %s",
                  ids.get(i), new String(left.bytes, UTF_8), new String(right.bytes, UTF_8))
              .isEqualTo(Integer.signum(leftKey.compareTo(rightKey)));
          if (order == 0) {
            assertThat(collation.hash(left.bytes, 0, left.bytes.length))
                .isEqualTo(collation.hash(right.bytes, 0, right.bytes.length));
          }
        }
      }
    }
  }

  private static List<Text> texts(List<Integer> ids) throws IOException {
    List<Text> texts = new ArrayList<>();
    for (String line : lines()) {
      String[] cells = line.split("\t", -1);
      List<String> keys = List.of(cells).subList(1, cells.length);
      if (line.startsWith("# string")) {
        keys.forEach(name -> ids.add(Integer.valueOf(name.substring(0, name.indexOf(' ')))));
      } else {
        texts.add(new Text(unescape(cells[0]), keys));
      }
    }
    return texts;
  }

  private static List<String> lines() throws IOException {
    return CorpusFiles.read(CorpusFiles.ROOT.resolve("collations/sortkeys.tsv.gz"))
        .lines()
        .toList();
  }

  /** Decodes a quoted string with {@code \\} and {@code \xHH} escapes. */
  private static byte[] unescape(String cell) {
    byte[] quoted = cell.getBytes(UTF_8);
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    for (int i = 1; i < quoted.length - 1; i++) {
      if (quoted[i] != '\\') {
        text.write(quoted[i]);
      } else if (quoted[++i] == 'x') {
        text.write(Integer.parseInt(new String(quoted, i + 1, 2, UTF_8), 16));
        i += 2;
      } else {
        text.write(quoted[i]);
      }
    }
    return text.toByteArray();
  }
}
