package io.rutile.verify.libraries;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.StringWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compiles the Java blocks of the guides as Java 17. A block is a class or some statements, with
 * the usual imports and a few variables implied. A block after {@code <!-- From FILE -->} must
 * instead be an excerpt of that file.
 */
class GuideSnippetsTest {
  private static final Path ROOT = Path.of("../..");
  private static final List<String> GUIDES =
      List.of("README.md", "docs/getting-started.md", "docs/java-client.md", "docs/testing.md");

  private static final Pattern BLOCK =
      Pattern.compile("(?ms)^(?:<!-- From (\\S+) -->\\R)?```java\\R(.*?)^```");
  private static final Pattern CLASS = Pattern.compile("(?m)^(?:public |final )*class (\\w+)");

  /** The imports are on one line, so that compiler errors have the line numbers of the guide. */
  private static final String IMPORTS =
      "import static org.junit.jupiter.api.Assertions.*; import io.rutile.client.*;"
          + " import io.rutile.testing.*; import java.nio.file.*; import java.time.*;"
          + " import java.util.*; import java.util.concurrent.*; import java.util.stream.*;"
          + " import org.junit.jupiter.api.*;";

  private static final String BEFORE_STATEMENTS =
      "class Snippet { Rutile db; Transaction txn; Bytes key, value; void run() throws Exception {";

  @Test
  void everySnippetCompiles(@TempDir Path classes) throws IOException {
    List<JavaFileObject> sources = new ArrayList<>();
    for (String guide : GUIDES) {
      String text = Files.readString(ROOT.resolve(guide));
      for (MatchResult block : BLOCK.matcher(text).results().toList()) {
        if (block.group(1) == null) {
          long linesBefore = text.substring(0, block.start(2)).lines().count();
          sources.add(source(guide, (int) linesBefore, block.group(2)));
        } else {
          assertThat(unindented(Files.readString(ROOT.resolve(block.group(1)))))
              .contains(unindented(block.group(2)));
        }
      }
    }
    String classPath = System.getProperty("java.class.path");
    List<String> options =
        List.of("--release", "17", "-proc:none", "-cp", classPath, "-d", classes.toString());
    StringWriter errors = new StringWriter();

    boolean compiled =
        ToolProvider.getSystemJavaCompiler()
            .getTask(errors, null, null, options, null, sources)
            .call();

    assertThat(sources).hasSizeGreaterThan(GUIDES.size());
    assertThat(compiled).as(errors::toString).isTrue();
  }

  private static JavaFileObject source(String guide, int linesBefore, String code) {
    String className = CLASS.matcher(code).results().map(m -> m.group(1)).findFirst().orElse(null);
    String packageName = guide.replaceAll("\\W", "_") + linesBefore;
    String body = "\n".repeat(linesBefore) + code;
    String content =
        ("package " + packageName + "; " + IMPORTS)
            + (className == null ? BEFORE_STATEMENTS + body + "}}" : body);
    String file = guide + "/" + (className == null ? "Snippet" : className) + ".java";
    return SimpleJavaFileObject.forSource(URI.create("string:///" + file), content);
  }

  private static String unindented(String code) {
    return code.lines().map(String::strip).collect(joining("\n"));
  }
}
