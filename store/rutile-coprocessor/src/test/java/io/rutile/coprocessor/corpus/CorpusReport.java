package io.rutile.coprocessor.corpus;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/** The results of replaying one file. */
final class CorpusReport {
  private static final int MAX_SHOWN = Integer.getInteger("rutile.corpus.show", 10);

  private final List<String> differences = new ArrayList<>();
  private final TreeMap<String, Integer> missing = new TreeMap<>();
  private int cases;
  private int matches;
  private int knownDifferences;

  void recordMatch() {
    cases++;
    matches++;
  }

  void recordDifference(String text) {
    cases++;
    if (KnownDifference.matches(text)) {
      knownDifferences++;
    } else {
      differences.add(text);
    }
  }

  /** Records a case that needs an unimplemented feature. */
  void recordMissing(String feature) {
    cases++;
    missing.merge(feature, 1, Integer::sum);
  }

  boolean isClean() {
    return matches + knownDifferences == cases;
  }

  String print(String name) {
    StringBuilder text = new StringBuilder();
    text.append("%n%s: %d of %d cases".formatted(name, matches, cases));
    if (!missing.isEmpty()) {
      text.append("; not implemented: ").append(missing);
    }
    if (knownDifferences > 0) {
      text.append("; ").append(knownDifferences).append(" differ for a known reason");
    }
    if (!differences.isEmpty()) {
      text.append("; ").append(differences.size()).append(" differ:");
    }
    for (String difference : differences.subList(0, Math.min(MAX_SHOWN, differences.size()))) {
      text.append("\n  ").append(difference);
    }
    return text.toString();
  }
}
