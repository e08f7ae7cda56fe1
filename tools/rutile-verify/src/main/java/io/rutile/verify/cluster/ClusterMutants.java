package io.rutile.verify.cluster;

import static io.rutile.base.mutant.Mutations.atStart;
import static io.rutile.base.mutant.Mutations.beforeCall;
import static io.rutile.base.mutant.Mutations.doNothing;
import static io.rutile.base.mutant.Mutations.replaceBody;
import static io.rutile.base.mutant.Mutations.replaceCall;
import static io.rutile.base.mutant.Mutations.returnBoolean;

import io.rutile.base.mutant.Mutant;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.Opcode;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;
import java.util.List;

/** Mutants of the store, the transaction layer and PD that {@link ClusterSim} must detect. */
public final class ClusterMutants {
  private static final String STORE = "io.rutile.store.";
  private static final ClassDesc VERDICT = ClassDesc.of("io.rutile.txn.mvcc.LockCheck$Verdict");
  private static final String CONCURRENCY = "io.rutile.txn.concurrency.ConcurrencyManager";
  private static final ClassDesc GUARD =
      ClassDesc.of("io.rutile.txn.concurrency.ConcurrencyManager$Guard");
  private static final ClassDesc CF = ClassDesc.of("io.rutile.engine.api.Cf");

  private static final ClassDesc WRITE_TYPE = ClassDesc.of("io.rutile.txn.record.WriteType");

  /** The local variable slot of the CF parameter of {@code SnapshotBuilder.write}. */
  private static final int CF_SLOT = 4;

  private ClusterMutants() {}

  public static List<Mutant> all() {
    return List.of(
        new Mutant(
            "lease kept over transfer and step-down",
            "io.rutile.raft.core.LeaderLease",
            "revoke",
            doNothing()),
        new Mutant(
            "lease never ends",
            "io.rutile.raft.core.LeaderLease",
            "isValidAt",
            returnBoolean(true)),
        new Mutant(
            "leader reads without lease",
            STORE + "peer.request.PeerRequests",
            "hasValidLease",
            returnBoolean(true)),
        new Mutant(
            "split part keeps the old start key",
            STORE + "apply.SplitPlan",
            "of",
            replaceCall("Region$Builder", "setStartKey", CodeBuilder::pop)),
        new Mutant(
            "merge without the entries that the source misses",
            STORE + "peer.admin.MergeSource",
            "advance",
            replaceCall("RaftNode", "commitIndex", code -> code.pop().ldc(Long.MAX_VALUE))),
        new Mutant(
            "snapshot without the write CF",
            STORE + "snapshot.SnapshotBuilder",
            "write",
            atStart(code ->
                code.aload(CF_SLOT)
                    .getstatic(CF, "WRITE", CF)
                    .ifThen(Opcode.IF_ACMPEQ, then -> then.aconst_null().areturn()))),
        new Mutant(
            "snapshot put over old data",
            STORE + "snapshot.SnapshotInstaller",
            "clear",
            doNothing()),
        new Mutant(
            "log written without sync, acknowledged all the same",
            STORE + "loop.LogWriteBatch",
            "write",
            beforeCall("RaftLog", "write", code -> code.pop().iconst_0())),
        new Mutant(
            "log cut before the engine is synced",
            STORE + "loop.LogPurger",
            "compact",
            replaceCall("KvEngine", "sync", CodeBuilder::pop)),
        new Mutant(
            "log not restarted behind what its leader had applied",
            STORE + "SnapshotRecovery",
            "isAheadOfLog",
            returnBoolean(false)),
        new Mutant(
            "applied index not stored with the data",
            STORE + "apply.AppliedRegion",
            "putApplyState",
            doNothing()),
        new Mutant(
            "log is applied while a snapshot is installed",
            STORE + "peer.log.SnapshotReceiver",
            "deferIfInstalling",
            returnBoolean(false)),
        new Mutant(
            "heartbeats extend the lease during a leader transfer",
            "io.rutile.raft.core.LeaderLease",
            "onProgress",
            replaceCall("RaftNode", "isLeaseRevoked", code -> code.pop().iconst_0())),
        new Mutant(
            "reads pass by locks",
            "io.rutile.txn.mvcc.LockCheck",
            "checkSnapshot",
            replaceBody(code -> code.getstatic(VERDICT, "IGNORE", VERDICT).areturn())),
        new Mutant(
            "prewrite does not check for newer versions",
            "io.rutile.txn.command.action.PrewriteAction",
            "checkNewerVersions",
            replaceBody(code -> code.aconst_null().areturn())),
        new Mutant(
            "compactions drop versions above the safe point",
            "io.rutile.txn.gc.VersionFilter$FilterRun",
            "needsValue",
            replaceCall("SafePoints", "forRow", code -> code.pop2().ldc(Long.MAX_VALUE))),
        new Mutant(
            "compactions drop a Delete that may hide what other files hold",
            "io.rutile.txn.gc.VersionFilter$FilterRun",
            "shouldDrop",
            replaceCall(
                "WriteType",
                "changesValue",
                code ->
                    code.getstatic(WRITE_TYPE, "PUT", WRITE_TYPE)
                        .ifThenElse(
                            Opcode.IF_ACMPEQ, CodeBuilder::iconst_1, CodeBuilder::iconst_0))),
        new Mutant(
            "compactions drop the only reference to a long value",
            "io.rutile.txn.gc.VersionFilter",
            "hasLongValue",
            replaceBody(code -> code.iconst_0().ireturn())),
        new Mutant(
            "sweeps go beyond the safe point",
            "io.rutile.txn.gc.SafePoints",
            "forRange",
            replaceBody(code -> code.ldc(Long.MAX_VALUE).lreturn())),
        new Mutant(
            "replicas are compared although one has collected more",
            STORE + "apply.ConsistencyHash",
            "isComparable",
            returnBoolean(true)),
        new Mutant("reads do not raise max_ts", CONCURRENCY, "updateMaxTs", doNothing()),
        new Mutant(
            "reads of followers do not raise the leader's max_ts",
            STORE + "peer.request.PeerRequests",
            "memoryLock",
            replaceCall("TxnHooks", "raiseMaxTs", code -> code.pop2().pop())),
        new Mutant(
            "follower reads do not check the leader's memory locks",
            "io.rutile.server.node.ReplicationHooks",
            "memoryLock",
            replaceBody(code ->
                code.invokestatic(
                        ClassDesc.of("java.util.Optional"),
                        "empty",
                        MethodTypeDesc.of(ClassDesc.of("java.util.Optional")))
                    .areturn())),
        new Mutant(
            "min_commit_ts not above max_ts",
            CONCURRENCY + "$Slot",
            "publish",
            replaceCall("AtomicLong", "get", code -> code.pop().lconst_0())),
        new Mutant(
            "memory lock gone before its write is applied",
            "io.rutile.txn.command.action.TxnChanges",
            "addGuard",
            replaceBody(code ->
                code.aload(1)
                    .invokevirtual(GUARD, "close", MethodTypeDesc.of(ConstantDescs.CD_void))
                    .return_())),
        new Mutant(
            "expired async commit rolled back by its primary alone",
            "io.rutile.txn.command.CheckTxnStatus",
            "statusWithLock",
            replaceCall("Lock", "useAsyncCommit", code -> code.pop().iconst_0())),
        new Mutant(
            "missing secondary not forbidden",
            "io.rutile.txn.command.action.RollbackAction",
            "forbidPrewrite",
            replaceCall("RollbackAction", "putRollback", code -> code.pop2().pop2().pop2())),
        trimmedRegions());
  }

  /**
   * Returns a mutant in which PD returns fragments of an old region under that region's ID and
   * epoch.
   */
  static Mutant trimmedRegions() {
    ClassDesc region = ClassDesc.of("io.rutile.pd.core.RegionInfo");
    ClassDesc image = ClassDesc.of("io.rutile.pd.core.RegionImage");
    ClassDesc key = ConstantDescs.CD_byte.arrayType();
    return new Mutant(
        "PD trims a region without changing its epoch",
        "io.rutile.pd.core.RegionImage",
        "find",
        replaceCall(
            "SupersededRegions",
            "find",
            code ->
                code.invokevirtual(
                        ClassDesc.of("io.rutile.pd.core.SupersededRegions"),
                        "find",
                        MethodTypeDesc.of(region, key))
                    .aload(0)
                    .aload(1)
                    .invokestatic(
                        ClassDesc.of(TrimmedRegions.class.getName()),
                        "trim",
                        MethodTypeDesc.of(region, region, image, key))));
  }

  /** Mutants of replication between two data centers that {@link TwoSitesSim} must detect. */
  public static List<Mutant> forTwoSites() {
    return List.of(
        new Mutant(
            "commits never wait for the second data center",
            "io.rutile.raft.core.Replication",
            "setCommitGroups",
            doNothing()));
  }
}
