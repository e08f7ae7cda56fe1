package io.rutile.pd.schedule;

import static io.rutile.base.mutant.Mutations.beforeCall;
import static io.rutile.base.mutant.Mutations.replaceCall;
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
  record Case(Class<?> testClass, String test, Mutant mutant) {}

  static List<Case> all() {
    return Stream.concat(isolationCases(), storeStateCase()).toList();
  }

  private static Stream<Case> isolationCases() {
    String labels = "missingOrDifferentlyCasedLabelsAttractNoReplicas";
    return Stream.of(
        isolationCase(
            "anExtraPeerIsRemovedFromTheDisconnectedStore",
            new Mutant(
                "a peer's health ignores its store's state",
                CORE + "ClusterImage",
                "isLost",
                replaceCall("StoreInfo", "isDisconnected", PlacementMutants::alwaysConnected))),
        isolationCase(
            "racksWithTheSameNameInDifferentZonesAreIsolated",
            new Mutant(
                "isolation compares only the last label",
                LOCATIONS,
                "isIsolated",
                beforeCall("List", "subList", PlacementMutants::lastLabelOnly))),
        isolationCase(
            "aReplicaWaitsForItsZoneWhileTheStoreThereIsAtItsLimit",
            new Mutant(
                "the best store is skipped while at its limit",
                CHECKER + "StoreSelector",
                "selectBestIsolated",
                replaceCall(
                    "StoreFilters",
                    "permanentPeerTarget",
                    PlacementMutants::withTransientFilters))),
        isolationCase(
            "aSmallClusterOnFullDisksIsFullyReplicated",
            new Mutant(
                "a store with few regions counts as low on space",
                CORE + "StoreInfo",
                "isLowSpace",
                replaceCall("StoreRegions", "regionCount", code -> code.pop().sipush(1000)))),
        isolationCase(
            "replacementUsesTheStoresDownTime",
            new Mutant(
                "down time restarts with each new leader",
                CHECKER + "RuleChecker",
                "isDown",
                replaceCall("StoreInfo", "silentNanos", PlacementMutants::oneSecond))),
        isolationCase(
            "replacementUsesTheStoresDownTime",
            new Mutant(
                "the same without placement rules",
                CHECKER + "ReplicaChecker",
                "checkDown",
                replaceCall("StoreInfo", "silentNanos", PlacementMutants::oneSecond))),
        isolationCase(
            labels,
            new Mutant(
                "a store without a label is isolated from all others",
                LOCATIONS,
                "distance",
                replaceCall("String", "isEmpty", returnFalse(1)))),
        isolationCase(
            labels,
            new Mutant(
                "label values are case-sensitive",
                LOCATIONS,
                "distance",
                replaceCall("String", "equalsIgnoreCase", PlacementMutants::caseSensitiveEquals))));
  }

  private static Stream<Case> storeStateCase() {
    return Stream.of(
        storeStateCase(
            "noOperatorAddsAPeerToAnOfflineStore",
            new Mutant(
                "operators add peers to an offline store",
                PLAN + "Planning$StoreChecks",
                "mayTakePeer",
                returnBoolean(true))),
        leaderTargetCase(
            "an offline store",
            "noLeaderMovesToAnOfflineStore",
            "StoreInfo",
            "isUp",
            code -> code.pop().iconst_1()),
        leaderTargetCase(
            "a silent store",
            "noLeaderMovesToASilentStore",
            "StoreInfo",
            "isDisconnected",
            PlacementMutants::alwaysConnected),
        leaderTargetCase(
            "a busy store", "noLeaderMovesToABusyStore", "StoreStats", "getIsBusy", returnFalse(1)),
        leaderTargetCase(
            "a slow store", "noLeaderMovesToASlowStore", "StoreInfo", "isSlow", returnFalse(1)),
        leaderTargetCase(
            "a stopping store",
            "noLeaderMovesToAStoppingStore",
            "StoreStats",
            "getIsStopping",
            returnFalse(1)),
        leaderTargetCase(
            "an evicted store",
            "noLeaderMovesToAnEvictedStore",
            "Set",
            "contains",
            returnFalse(2)));
  }

  private static Case isolationCase(String test, Mutant mutant) {
    return new Case(ReplicaIsolationTest.class, test, mutant);
  }

  private static Case storeStateCase(String test, Mutant mutant) {
    return new Case(StoreStatesTest.class, test, mutant);
  }

  private static Case leaderTargetCase(
      String store, String test, String owner, String method, Consumer<CodeBuilder> replacement) {
    return storeStateCase(
        test,
        new Mutant(
            "the leader goes to " + store,
            PLAN + "StoreFilters",
            "leaderTarget",
            replaceCall(owner, method, replacement)));
  }

  /** Replaces a call that takes one or two references from the stack with {@code false}. */
  private static Consumer<CodeBuilder> returnFalse(int references) {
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
