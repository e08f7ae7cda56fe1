package io.rutile.coprocessor.corpus;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/** The results of replaying one file. */
final class CorpusReport {
  private static final int SHOWN = Integer.getInteger("rutile.corpus.show", 10);

  private final List<String> differences = new ArrayList<>();
  private final TreeMap<String, Integer> missing = new TreeMap<>();
  private int cases;
  private int equal;
  private int explained;

  void equal() {
    cases++;
    equal++;
  }

  void different(String text) {
    cases++;
    if (KnownDifference.has(text)) {
      explained++;
    } else {
      differences.add(text);
    }
  }

  /** Records a case that needs an unimplemented feature. */
  void missing(String what) {
    cases++;
    missing.merge(what, 1, Integer::sum);
  }

  boolean isClean() {
    return equal + explained == cases;
  }

  String print(String name) {
    StringBuilder text = new StringBuilder();
    text.append("%n%s: %d of %d cases".formatted(name, equal, cases));
    if (!missing.isEmpty()) {
      text.append("; not implemented: ").append(missing);
    }
    if (explained > 0) {
      text.append("; ").append(explained).append(" differ for a known reason");
    }
    if (!differences.isEmpty()) {
      text.append("; ").append(differences.size()).append(" differ:");
    }
    for (String difference : differences.subList(0, Math.min(SHOWN, differences.size()))) {
      text.append("\n  ").append(difference);
    }
    return text.toString();
  }
}
