package io.rutile.verify.spec;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Removes each rule from its specification, and requires TLC to find a violation. */
@Tag("night")
class SpecificationMutantTest {
  private static final Pattern RULE = Pattern.compile("Holds\\(\"([^\"]+)\"\\)");

  @Test
  void rebuildNeedsEveryRule() throws IOException {
    String text = Files.readString(Tlc.SPECS.resolve("Rebuild.tla"));
    Map<String, String> properties =
        Map.of(
            "only corruption starts a rebuild", "SoundMajorityServes",
            "a rebuild waits for the removal", "MembersAreNotRetired",
            "a store keeps its old files", "NeededFilesStay");
    assertThat(RULE.matcher(text).results().map(rule -> rule.group(1)))
        .contains("a rebuilt server takes a new ID")
        .allSatisfy(rule ->
            assertThat(withoutRule("Rebuild", rule))
                .as("without \"%s\"", rule)
                .contains(properties.getOrDefault(rule, "NoStaleLeader")));
  }

  @Test
  void leaseNoticeNeedsEveryRule() throws IOException {
    String text = Files.readString(Tlc.SPECS.resolve("LeaseNotice.tla"));
    assertThat(RULE.matcher(text).results().map(rule -> rule.group(1)))
        .hasSize(3)
        .allSatisfy(rule ->
            assertThat(withoutRule("LeaseNotice", rule))
                .as("without \"%s\"", rule)
                .contains("LeaseWithinEmbargo"));
  }

  @Test
  void commitOutcomesNeedEveryRule() throws IOException {
    String text = Files.readString(Tlc.SPECS.resolve("PercolatorOutcome.tla"));
    List<String> rules =
        new ArrayList<>(List.of("rollbacks stay", "secondaries decide an async commit"));
    RULE.matcher(text).results().forEach(rule -> rules.add(rule.group(1)));
    assertThat(rules)
        .hasSize(5)
        .allSatisfy(rule ->
            assertThat(withoutRule("PercolatorOutcome", rule))
                .as("without \"%s\"", rule)
                .contains("AnswersAreTrue"));
  }

  @Test
  void regionMergeNeedsMoreThanAMajorityToRollBack() {
    assertThat(withoutRule("RegionMerge", "a rollback needs proof or unanimity"))
        .contains("NoOverlap");
  }

  @Test
  void everyRuleOfSerializabilityIsNeeded() throws IOException {
    String text = Files.readString(Tlc.SPECS.resolve("Serializable.tla"));
    Map<String, String> properties =
        Map.of(
            "a validator waits for an older one", "OneWins",
            "a validator gives way to a younger one", "NoDeadlock");
    assertThat(RULE.matcher(text).results().map(rule -> rule.group(1)))
        .contains("reads are validated")
        .allSatisfy(rule ->
            assertThat(withoutRule("Serializable", rule))
                .as("without \"%s\"", rule)
                .contains(properties.getOrDefault(rule, "ReadsHoldUntilCommit")));
  }

  @Test
  void everyRuleOfReplicaRepairIsNeeded() throws IOException {
    String text = Files.readString(Tlc.SPECS.resolve("ReplicaRepair.tla"));
    Map<String, String> properties =
        Map.of(
            "only replies after the order count", "KeepsQuorum",
            "the leader waits for the new quorum", "KeepsQuorum",
            "the leader waits for each new voter", "PromotesNoDeadPeer",
            "a spare store gets the new peer first", "SpareKeepsThreeVoters",
            "a voter is demoted before it is removed", "DiscardedIsNotNeeded",
            "a removal leaves an intact majority", "KeepsTwoCopies",
            "a removed peer leaves a tombstone", "NoStaleLeader");
    assertThat(RULE.matcher(text).results().map(rule -> rule.group(1)))
        .hasSameElementsAs(properties.keySet());
    properties.forEach((rule, property) ->
        assertThat(withoutRule("ReplicaRepair", rule))
            .as("without \"%s\"", rule)
            .contains(property));
  }

  @Test
  void rangeRecoveryNeedsEveryRule() throws IOException {
    String text = Files.readString(Tlc.SPECS.resolve("RangeRecovery.tla"));
    assertThat(RULE.matcher(text).results().map(rule -> rule.group(1)))
        .isNotEmpty()
        .allSatisfy(rule ->
            assertThat(withoutRule("RangeRecovery", rule)).as("without \"%s\"", rule).isNotNull());
  }

  /** Removing any rule from a specification must violate some property. */
  @Test
  void everyRuleIsNeeded() throws IOException {
    List<String> unneeded = new ArrayList<>();
    int rules = 0;
    for (String module :
        List.of("Percolator", "LockTable", "RegionMerge", "LeaderLease", "ResolvedTs")) {
      Matcher found = RULE.matcher(Files.readString(Tlc.SPECS.resolve(module + ".tla")));
      TreeSet<String> names = new TreeSet<>();
      while (found.find()) {
        names.add(found.group(1));
      }
      for (String rule : names) {
        rules++;
        String violation = withoutRule(module, rule);
        System.out.printf("%s without \"%s\": %s%n", module, rule, violation);
        if (violation == null) {
          unneeded.add(module + ": " + rule);
        }
      }
    }
    System.out.printf("RESULT SpecificationRules needed=%d/%d%n", rules - unneeded.size(), rules);
    assertThat(unneeded).as("rules without which all properties hold").isEmpty();
  }

  @Test
  void everyRuleOfStoreLivenessIsNeeded() throws IOException {
    leaseNeedsEveryRule("Upholds", "LeaderLeaseSupport.cfg");
    leaseNeedsEveryRule("Respects", "LeaderLeaseLearner.cfg");
  }

  private static void leaseNeedsEveryRule(String operator, String settings) throws IOException {
    String text = Files.readString(Tlc.SPECS.resolve("LeaderLease.tla"));
    Matcher rules = Pattern.compile(operator + "\\(\"([^\"]+)\"\\)").matcher(text);
    assertThat(rules.results().map(rule -> rule.group(1)))
        .isNotEmpty()
        .allSatisfy(rule ->
            assertThat(Tlc.checkWithout(rule, "LeaderLease", settings).violation())
                .as("without \"%s\"", rule)
                .contains("LeaseMeansNewest"));
  }

  /**
   * Returns the first violated property in the smallest model that has a violation, or null if
   * there is none.
   */
  private static @Nullable String withoutRule(String module, String rule) {
    for (String model : List.of("", "Rivals", "Night")) {
      String settings = module + model + ".cfg";
      if (Files.exists(Tlc.SPECS.resolve(settings))) {
        String violation = Tlc.checkWithout(rule, module, settings).violation();
        if (violation != null) {
          return violation;
        }
      }
    }
    return null;
  }
}
