package io.rutile.verify.txn;

import static io.rutile.base.mutant.Mutations.atStart;
import static io.rutile.base.mutant.Mutations.beforeCall;
import static io.rutile.base.mutant.Mutations.doNothing;
import static io.rutile.base.mutant.Mutations.dropAssignment;
import static io.rutile.base.mutant.Mutations.replaceBody;
import static io.rutile.base.mutant.Mutations.replaceCall;
import static io.rutile.base.mutant.Mutations.returnBoolean;
import static java.lang.constant.ConstantDescs.CD_long;
import static java.lang.constant.ConstantDescs.CD_void;

import io.rutile.base.mutant.Mutant;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.TypeKind;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Mutants of the transaction layer, each of which the scripted tests or {@link TxnSim} must detect.
 */
public final class TxnMutants {
  private static final String COMMAND = "io.rutile.txn.command.";
  private static final String ACTION = COMMAND + "action.";
  private static final String RECORD = "io.rutile.txn.record.";
  private static final String STAGING = "io.rutile.engine.staging.";
  private static final String CONCURRENCY = "io.rutile.txn.concurrency.ConcurrencyManager";
  private static final ClassDesc GUARD =
      ClassDesc.of("io.rutile.txn.concurrency.ConcurrencyManager$Guard");
  private static final ClassDesc LATCH_REQUEST = ClassDesc.of("io.rutile.txn.latch.LatchRequest");
  private static final ClassDesc COMMAND_RUN = ClassDesc.of("io.rutile.txn.scheduler.CommandRun");
  private static final ClassDesc NO_LOCK = ClassDesc.of(ACTION + "PrewriteAction$LockStatus$None");

  private TxnMutants() {}

  public static List<Mutant> all() {
    return Stream.of(conflicts(), rollbacks(), asyncCommits(), locks(), stagingMutants(), records())
        .flatMap(List::stream)
        .toList();
  }

  private static Mutant mutant(String name, String type, String method, CodeTransform change) {
    return new Mutant(name, type, method, change);
  }

  private static List<Mutant> conflicts() {
    return List.of(
        mutant(
            "conflict check off by one",
            ACTION + "PrewriteAction",
            "checkVersion",
            beforeCall("Long", "compareUnsigned", code -> code.lconst_1().ladd())),
        mutant(
            "pessimistic lock over a newer version",
            ACTION + "PessimisticLockAction",
            "acquireNew",
            replaceCall("PessimisticLockAction$Spec", "allowConflict", constantResult(true))),
        mutant(
            "lost pessimistic lock amended without a check",
            ACTION + "PrewriteAction",
            "checkMissingLock",
            replaceBody(code ->
                code.new_(NO_LOCK)
                    .dup()
                    .invokespecial(NO_LOCK, "<init>", MethodTypeDesc.of(CD_void))
                    .areturn())),
        mutant(
            "expected for_update_ts not compared",
            ACTION + "PrewriteMutation",
            "expectedForUpdateTs",
            replaceBody(code -> code.aconst_null().areturn())),
        mutant("insert over a value", ACTION + "PrewriteAction", "checkNotExists", doNothing()));
  }

  private static List<Mutant> rollbacks() {
    return List.of(
        mutant("rollback record dropped", ACTION + "RollbackAction", "putRollback", doNothing()),
        mutant(
            "own rollback overlooked",
            ACTION + "PrewriteAction",
            "checkVersion",
            replaceCall("Write", "type", code -> code.pop().aconst_null())),
        mutant(
            "overlapped rollback overlooked",
            RECORD + "Write",
            "hasOverlappedRollback",
            returnBoolean(false)),
        mutant(
            "overlapped rollback lost",
            RECORD + "Write",
            "withOverlappedRollback",
            replaceBody(code -> code.aload(0).areturn())),
        mutant(
            "rollback not noted on another's async lock",
            ACTION + "RollbackAction",
            "recordInOtherTxnLock",
            doNothing()),
        mutant(
            "rollbacks in the lock forgotten by its commit",
            ACTION + "CommitAction",
            "toWrite",
            replaceCall(
                "Lock", "rollbackTs", code -> code.pop().iconst_0().newarray(TypeKind.LONG))),
        mutant(
            "protected rollbacks collapsed",
            ACTION + "RollbackAction",
            "collapsePrevious",
            replaceCall("Write", "isProtectedRollback", constantResult(false))),
        mutant(
            "rollback of a primary not protected",
            ACTION + "RollbackAction",
            "rollBackLock",
            replaceCall("Lock", "isPrimary", code -> code.pop2().iconst_0())),
        mutant(
            "rolled back transaction locks again",
            ACTION + "PessimisticLockAction",
            "checkRolledBack",
            doNothing()),
        mutant(
            "missing secondary not forbidden",
            ACTION + "RollbackAction",
            "forbidPrewrite",
            replaceCall("RollbackAction", "putRollback", code -> code.pop2().pop2().pop2())),
        mutant(
            "fence of a rewritten record ignored",
            RECORD + "WriteRef",
            "isUsableAt",
            returnBoolean(true)),
        mutant(
            "fence of a rewritten record not set",
            "io.rutile.txn.mvcc.CommitRecord$Overlapped",
            "gcFence",
            replaceBody(code -> code.lconst_0().lreturn())));
  }

  private static List<Mutant> asyncCommits() {
    return List.of(
        mutant(
            "min_commit_ts ignored by commits",
            ACTION + "CommitAction",
            "commit",
            replaceCall("Lock", "minCommitTs", code -> code.pop().lconst_0())),
        mutant(
            "memory lock not published", CONCURRENCY + "$Slot", "publish", dropAssignment("lock")),
        mutant(
            "memory lock released before the write is applied",
            ACTION + "TxnChanges",
            "addGuard",
            replaceBody(code ->
                code.aload(1).invokevirtual(GUARD, "close", MethodTypeDesc.of(CD_void)).return_())),
        mutant("readers do not see memory locks", CONCURRENCY, "checkKey", doNothing()),
        mutant("scans do not see memory locks", CONCURRENCY, "checkRange", doNothing()),
        mutant("reads do not raise max_ts", CONCURRENCY, "updateMaxTs", doNothing()),
        mutant(
            "min_commit_ts not above max_ts",
            CONCURRENCY + "$Slot",
            "publish",
            replaceCall("AtomicLong", "get", code -> code.pop().lconst_0())),
        mutant(
            "new leader does not wait for max_ts",
            COMMAND + "Prewrite",
            "process",
            replaceCall("RegionSnapshot", "maxTsSynced", constantResult(true))),
        mutant(
            "lock that fell back keeps its async flag",
            RECORD + "Lock$Builder",
            "noAsyncCommit",
            replaceBody(code -> code.aload(0).areturn())),
        mutant(
            "expired async commit rolled back by its primary alone",
            COMMAND + "CheckTxnStatus",
            "statusWithLock",
            replaceCall("Lock", "useAsyncCommit", constantResult(false))),
        mutant(
            "reader's push not written",
            COMMAND + "CheckTxnStatus",
            "pushMinCommitTs",
            replaceCall("TxnChanges", "putLock", code -> code.pop2().pop())));
  }

  /** Mutants of write staging. */
  private static List<Mutant> stagingMutants() {
    return List.of(
        mutant("lock not in the index", STAGING + "StoredLocks$KeySetBuilder", "put", doNothing()),
        mutant(
            "release of a stored lock is dropped",
            STAGING + "StagedEngine",
            "mayBeStored",
            replaceCall("StoredLocks", "mayContain", code -> code.pop2().iconst_0())));
  }

  private static List<Mutant> locks() {
    return List.of(
        mutant(
            "commands on one key at the same time",
            "io.rutile.txn.latch.LatchRequest",
            "of",
            replaceBody(code ->
                code.new_(LATCH_REQUEST)
                    .dup()
                    .iconst_0()
                    .newarray(TypeKind.LONG)
                    .aload(2)
                    .invokespecial(
                        LATCH_REQUEST,
                        "<init>",
                        MethodTypeDesc.ofDescriptor("([JLjava/lang/Runnable;)V"))
                    .areturn())),
        mutant(
            "latches released before the write is applied",
            "io.rutile.txn.scheduler.CommandRun",
            "propose",
            replaceCall(
                "Async",
                "whenComplete",
                code ->
                    code.pop2()
                        .aload(0)
                        .aload(1)
                        .aconst_null()
                        .invokevirtual(
                            COMMAND_RUN,
                            "onApplied",
                            MethodTypeDesc.of(
                                CD_void,
                                ClassDesc.of(COMMAND + "WriteResult"),
                                ClassDesc.of("io.rutile.region.WriteTimeline"))))),
        mutant(
            "replicated lock stays in memory too",
            "io.rutile.txn.locktable.LockTable",
            "onReplicated",
            doNothing()),
        mutant(
            "lock expires immediately", ACTION + "CleanupAction", "isExpired", returnBoolean(true)),
        mutant(
            "lock of another transaction overwritten",
            ACTION + "PrewriteAction",
            "otherTxnLockError",
            replaceBody(code -> code.aconst_null().areturn())),
        mutant(
            "primary not verified",
            COMMAND + "CheckTxnStatus",
            "statusWithLock",
            replaceCall("Lock", "isPrimary", code -> code.pop2().iconst_1())),
        mutant(
            "readers pass every lock",
            "io.rutile.txn.mvcc.LockCheck",
            "checkSnapshot",
            replaceCall("TxnError$KeyIsLocked", "exception", code -> code.pop().aconst_null())));
  }

  private static List<Mutant> records() {
    return List.of(
        mutant(
            "garbage collected past the safe point",
            ACTION + "GcAction",
            "collect",
            atStart(code -> code.ldc(-1L).lstore(3))),
        mutant(
            "garbage collection takes the newest value",
            ACTION + "GcAction",
            "collect",
            replaceCall("WriteType", "changesValue", constantResult(false))),
        mutant(
            "value of a rolled back write left behind",
            ACTION + "TxnChanges",
            "deleteValue",
            doNothing()),
        mutant("long values not written", ACTION + "TxnChanges", "putValue", doNothing()),
        mutant(
            "hint to older versions off by one",
            RECORD + "LastChange$Exist",
            "timestamp",
            minusOne("timestamp")));
  }

  /** Replaces a call to a boolean method without arguments by a constant. */
  private static Consumer<CodeBuilder> constantResult(boolean value) {
    return code -> code.pop().loadConstant(value ? 1 : 0);
  }

  private static CodeTransform minusOne(String field) {
    return replaceBody(code ->
        code.aload(0)
            .getfield(ClassDesc.of(RECORD + "LastChange$Exist"), field, CD_long)
            .lconst_1()
            .lsub()
            .lreturn());
  }
}
