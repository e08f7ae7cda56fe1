package io.rutile.pd.schedule;

import static io.rutile.base.mutant.Mutations.beforeCall;
import static io.rutile.base.mutant.Mutations.insteadOfCall;
import static io.rutile.base.mutant.Mutations.returnBoolean;

import io.rutile.base.mutant.Mutant;
import java.lang.classfile.CodeBuilder;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Bugs that weaken replica placement, or move peers or leaders to a store that is being drained.
 */
final class PlacementMutants {
  private static final String CORE = "io.rutile.pd.core.";
  private static final String PLAN = "io.rutile.pd.schedule.plan.";
  private static final String LOCATIONS = "io.rutile.pd.schedule.placement.Locations";
  private static final String CHECKER = "io.rutile.pd.schedule.checker.";

  private PlacementMutants() {}

  /**
   * A mutant, and the test that must catch it.
   *
   * @param test the name of a method of {@link ReplicaIsolationTest} or {@link StoreStatesTest}
   */
  record Planted(Class<?> tests, String test, Mutant mutant) {}

  static List<Planted> all() {
    return Stream.concat(copies(), emptied()).toList();
  }

  private static Stream<Planted> copies() {
    String labels = "missingOrDifferentlyCasedLabelsAttractNoReplicas";
    return Stream.of(
        copy(
            "anExtraPeerIsRemovedFromTheDisconnectedStore",
            new Mutant(
                "a peer's health ignores its store's state",
                CORE + "ClusterImage",
                "isLost",
                insteadOfCall("StoreInfo", "isDisconnected", PlacementMutants::alwaysConnected))),
        copy(
            "racksWithTheSameNameInDifferentZonesAreIsolated",
            new Mutant(
                "isolation compares only the last label",
                LOCATIONS,
                "isIsolated",
                beforeCall("List", "subList", PlacementMutants::lastLabelOnly))),
        copy(
            "aReplicaWaitsForItsZoneWhileTheStoreThereIsAtItsLimit",
            new Mutant(
                "the best store is skipped while at its limit",
                CHECKER + "StoreSelector",
                "selectBestIsolated",
                insteadOfCall(
                    "StoreFilters",
                    "permanentPeerTarget",
                    PlacementMutants::withTransientFilters))),
        copy(
            "aSmallClusterOnFullDisksIsFullyReplicated",
            new Mutant(
                "a store with few regions counts as low on space",
                CORE + "StoreInfo",
                "isLowSpace",
                insteadOfCall("StoreRegions", "regionCount", code -> code.pop().sipush(1000)))),
        copy(
            "replacementUsesTheStoresDownTime",
            new Mutant(
                "down time restarts with each new leader",
                CHECKER + "RuleChecker",
                "isDown",
                insteadOfCall("StoreInfo", "silentNanos", PlacementMutants::oneSecond))),
        copy(
            "replacementUsesTheStoresDownTime",
            new Mutant(
                "the same without placement rules",
                CHECKER + "ReplicaChecker",
                "checkDown",
                insteadOfCall("StoreInfo", "silentNanos", PlacementMutants::oneSecond))),
        copy(
            labels,
            new Mutant(
                "a store without a label is isolated from all others",
                LOCATIONS,
                "distance",
                insteadOfCall("String", "isEmpty", no(1)))),
        copy(
            labels,
            new Mutant(
                "label values are case-sensitive",
                LOCATIONS,
                "distance",
                insteadOfCall(
                    "String", "equalsIgnoreCase", PlacementMutants::caseSensitiveEquals))));
  }

  private static Stream<Planted> emptied() {
    return Stream.of(
        emptied(
            "noOperatorAddsAPeerToAnOfflineStore",
            new Mutant(
                "operators add peers to an offline store",
                PLAN + "Planning$StoreChecks",
                "mayTakePeer",
                returnBoolean(true))),
        leader(
            "an offline store",
            "noLeaderMovesToAnOfflineStore",
            "StoreInfo",
            "isUp",
            code -> code.pop().iconst_1()),
        leader(
            "a silent store",
            "noLeaderMovesToASilentStore",
            "StoreInfo",
            "isDisconnected",
            PlacementMutants::alwaysConnected),
        leader("a busy store", "noLeaderMovesToABusyStore", "StoreStats", "getIsBusy", no(1)),
        leader("a slow store", "noLeaderMovesToASlowStore", "StoreInfo", "isSlow", no(1)),
        leader(
            "a stopping store",
            "noLeaderMovesToAStoppingStore",
            "StoreStats",
            "getIsStopping",
            no(1)),
        leader("an evicted store", "noLeaderMovesToAnEvictedStore", "Set", "contains", no(2)));
  }

  private static Planted copy(String test, Mutant mutant) {
    return new Planted(ReplicaIsolationTest.class, test, mutant);
  }

  private static Planted emptied(String test, Mutant mutant) {
    return new Planted(StoreStatesTest.class, test, mutant);
  }

  private static Planted leader(
      String store, String test, String owner, String question, Consumer<CodeBuilder> answer) {
    return emptied(
        test,
        new Mutant(
            "the leader goes to " + store,
            PLAN + "StoreFilters",
            "leaderTarget",
            insteadOfCall(owner, question, answer)));
  }

  /** Replaces a call that takes one or two references from the stack with {@code false}. */
  private static Consumer<CodeBuilder> no(int references) {
    return code -> (references == 2 ? code.pop2() : code.pop()).iconst_0();
  }

  private static void alwaysConnected(CodeBuilder code) {
    code.pop2().pop().iconst_0();
  }

  private static void lastLabelOnly(CodeBuilder code) {
    code.swap().pop().dup().iconst_1().isub().swap();
  }

  private static void caseSensitiveEquals(CodeBuilder code) {
    code.invokevirtual(
        ClassDesc.of("java.lang.String"),
        "equals",
        MethodTypeDesc.ofDescriptor("(Ljava/lang/Object;)Z"));
  }

  private static void withTransientFilters(CodeBuilder code) {
    code.invokestatic(
        ClassDesc.of(PLAN + "StoreFilters"),
        "peerTarget",
        MethodTypeDesc.ofDescriptor(
            "(Lio/rutile/pd/schedule/plan/Planning;Lio/rutile/pd/core/StoreInfo;)"
                + "Ljava/lang/String;"));
  }

  private static void oneSecond(CodeBuilder code) {
    code.pop2().pop().ldc(1_000_000_000L);
  }
}
