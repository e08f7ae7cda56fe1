package io.rutile.verify.cluster;

import static io.rutile.base.mutant.Mutations.beforeCall;
import static io.rutile.base.mutant.Mutations.doNothing;
import static io.rutile.base.mutant.Mutations.replaceCall;
import static io.rutile.base.mutant.Mutations.returnBoolean;
import static java.lang.constant.ConstantDescs.CD_Long;
import static java.lang.constant.ConstantDescs.CD_byte;
import static java.lang.constant.ConstantDescs.CD_long;
import static java.lang.constant.ConstantDescs.CD_void;

import io.rutile.base.mutant.Mutant;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.Opcode;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.util.List;

/**
 * Mutants of log backup, CDC, flashback and PD that {@link DataMovementSim} must detect. Most of
 * them were bugs in a release.
 */
public final class DataMovementMutants {
  private static final String LOG = "io.rutile.backup.log.";

  /** The slot of the decoded record among the locals of {@code TxnRowDecoder.Entry.ofWrite}. */
  private static final int WRITE_SLOT = 6;

  /**
   * A mutant and its expected symptom.
   *
   * @param symptom a substring of the violation that the mutant must cause
   * @param seed the seed that last detected it. After a change in timing, a later seed may be
   *     needed
   */
  public record MutantCase(Mutant mutant, String symptom, long seed) {
    @Override
    public String toString() {
      return mutant.name();
    }
  }

  private DataMovementMutants() {}

  public static List<MutantCase> all() {
    return List.of(
        new MutantCase(cancelledScanMarkedDone(), "passed a change", 7),
        new MutantCase(overflowIsDropped(), "passed a change", 7),
        new MutantCase(gcIsNotHeld(), "stopped without a reason", 2),
        new MutantCase(scanIgnoresGc(), "passed a change", 5),
        new MutantCase(storeCheckpointIsGlobal(), "passed a change", 1),
        new MutantCase(abandonedLockStays(), "does not catch up", 1),
        new MutantCase(ingestIsNotRecorded(), "LOG_RESTORE", 6),
        new MutantCase(flashbackIsNotOnePhase(), "COMMIT without PREWRITE", 1),
        new MutantCase(overlappedRollbackIsNotSent(), "PREWRITE never matched", 1),
        new MutantCase(watchPassesFlashback(), "arrived after resolved ts", 9),
        new MutantCase(pipelinedValuesAreLoggedEarly(), "two values for PIPELINED", 2),
        new MutantCase(recoveryIsNotInTheLog(), "LOG_RESTORE has", 1),
        new MutantCase(deletionGapBeginsLate(), "no gap covers", 1),
        new MutantCase(ClusterMutants.trimmedRegions(), "two ranges for one epoch", 1));
  }

  private static Mutant cancelledScanMarkedDone() {
    ClassDesc observation = ClassDesc.of(LOG + "RegionLog$Observation");
    return new Mutant(
        "an initial scan that gave up is marked done",
        LOG + "InitialScanner",
        "scanRound",
        replaceCall(
            "RegionLog$Observation",
            "cancel",
            code -> code.invokevirtual(observation, "onScanned", MethodTypeDesc.of(CD_void))));
  }

  private static Mutant overflowIsDropped() {
    return new Mutant(
        "changes over the memory quota are dropped while the scan stays done",
        LOG + "RegionLog",
        "onApplied",
        replaceCall("RegionLog", "discard", CodeBuilder::pop));
  }

  private static Mutant gcIsNotHeld() {
    return new Mutant(
        "log backup does not hold GC", LOG + "SafePointKeeper", "hold", returnBoolean(true));
  }

  private static Mutant scanIgnoresGc() {
    return new Mutant(
        "log backup continues after GC has passed it",
        LOG + "InitialScanner",
        "checkSafePoint",
        returnBoolean(true));
  }

  private static Mutant storeCheckpointIsGlobal() {
    ClassDesc flush = ClassDesc.of(LOG + "LogFlush");
    ClassDesc storage = ClassDesc.of("io.rutile.backup.storage.ObjectStorage");
    return new Mutant(
        "each store publishes its own checkpoint as the cluster's",
        LOG + "LogFlush",
        "write",
        replaceCall(
            "LogFlush",
            "writeMetadata",
            code ->
                code.invokevirtual(flush, "writeMetadata", MethodTypeDesc.of(CD_void))
                    .aload(0)
                    .getfield(flush, "storage", storage)
                    .aload(0)
                    .getfield(flush, "storeId", CD_long)
                    .aload(0)
                    .getfield(flush, "checkpoint", CD_long)
                    .invokestatic(
                        ClassDesc.of(LOG + "LogLayout"),
                        "raiseCheckpoint",
                        MethodTypeDesc.of(CD_void, storage, CD_long, CD_long))));
  }

  private static Mutant abandonedLockStays() {
    return new Mutant(
        "log backup does not resolve abandoned locks", LOG + "LockSweeper", "tick", doNothing());
  }

  private static Mutant ingestIsNotRecorded() {
    return new Mutant("ingests are not recorded in the log", LOG + "GapStore", "put", doNothing());
  }

  private static Mutant deletionGapBeginsLate() {
    return new Mutant(
        "a range deletion's gap ignores the checkpoint",
        LOG + "GapRecorder",
        "begin",
        replaceCall("GapRecord", "forCheckpoint", CodeBuilder::pop2));
  }

  private static Mutant watchPassesFlashback() {
    return new Mutant(
        "a watch ignores a flashback's lock outside its range",
        "io.rutile.server.resolvedts.LeaderRegion",
        "resolveRanges",
        replaceCall("Region", "getIsInFlashback", code -> code.pop().iconst_0()));
  }

  private static Mutant pipelinedValuesAreLoggedEarly() {
    return new Mutant(
        "a pipelined transaction's values are logged as they are flushed",
        LOG + "ObservedRegions",
        "pipelinedTransactions",
        replaceCall("Lock", "generation", code -> code.pop().lconst_0()));
  }

  private static Mutant recoveryIsNotInTheLog() {
    ClassDesc gap = ClassDesc.of("io.rutile.base.gap.LogGap");
    ClassDesc kind = gap.nested("Kind");
    return new Mutant(
        "a log restore does not know of unsafe recovery",
        LOG + "LogArchive",
        "firstGap",
        replaceCall(
            "LogGap",
            "overlaps",
            code ->
                code.pop2()
                    .invokevirtual(gap, "kind", MethodTypeDesc.of(kind))
                    .getstatic(kind, "UNSAFE_RECOVERY", kind)
                    .ifThenElse(Opcode.IF_ACMPEQ, CodeBuilder::iconst_0, CodeBuilder::iconst_1)));
  }

  private static Mutant flashbackIsNotOnePhase() {
    ClassDesc flags = ClassDesc.of("io.rutile.region.WriteBatchData$Flags");
    ClassDesc prepare = ClassDesc.of("io.rutile.txn.command.FlashbackRollbackLocks");
    return new Mutant(
        "a flashback writes without the one-phase flag",
        "io.rutile.txn.command.FlashbackRewrite",
        "rewrite",
        beforeCall(
            "WriteResult$Builder", "flags", code -> code.pop().getstatic(prepare, "FLAGS", flags)));
  }

  private static Mutant overlappedRollbackIsNotSent() {
    ClassDesc write = ClassDesc.of("io.rutile.txn.record.Write");
    MethodTypeDesc rollback =
        MethodTypeDesc.of(ClassDesc.of("io.rutile.cdc.PendingRow"), CD_byte.arrayType(), CD_long);
    return new Mutant(
        "a rollback that overlaps a commit is not sent",
        "io.rutile.cdc.TxnRowDecoder$Entry",
        "ofWrite",
        replaceCall(
            "TxnRowDecoder",
            "rollback",
            code ->
                code.aload(WRITE_SLOT)
                    .invokevirtual(write, "gcFence", MethodTypeDesc.of(CD_Long))
                    .ifThenElse(
                        Opcode.IFNULL,
                        plain ->
                            plain.invokestatic(
                                ClassDesc.of("io.rutile.cdc.TxnRowDecoder"), "rollback", rollback),
                        overlapped -> overlapped.pop2().pop().aconst_null())));
  }
}
