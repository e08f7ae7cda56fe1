package io.rutile.verify.interleaving;

import static io.rutile.base.mutant.Mutations.dropAssignment;
import static io.rutile.base.mutant.Mutations.replaceBody;
import static io.rutile.base.mutant.Mutations.replaceCall;
import static java.lang.constant.ConstantDescs.CD_int;
import static java.lang.constant.ConstantDescs.CD_long;
import static java.lang.constant.ConstantDescs.CD_void;

import io.rutile.base.mutant.Mutant;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.Label;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.util.List;

/** Mutants with race conditions. */
public final class InterleavingMutants {
  private static final String LATCHES = "io.rutile.txn.latch.Latches";
  private static final String MANAGER = "io.rutile.txn.concurrency.ConcurrencyManager";
  private static final ClassDesc ARRAY =
      ClassDesc.of("java.util.concurrent.atomic.AtomicIntegerArray");
  private static final ClassDesc ATOMIC_LONG =
      ClassDesc.of("java.util.concurrent.atomic.AtomicLong");

  private InterleavingMutants() {}

  /** Mutants that {@link LatchScenario} must detect. */
  public static List<Mutant> ofLatches() {
    return List.of(
        new Mutant(
            "wake-up lost: a command queues for a latch that became free",
            LATCHES,
            "markContended",
            replaceCall("AtomicIntegerArray", "compareAndSet", InterleavingMutants::setSlot)),
        new Mutant(
            "wake-up lost: a latch is freed although a command has begun to wait",
            LATCHES,
            "releaseLatch",
            replaceCall("AtomicIntegerArray", "compareAndSet", InterleavingMutants::setSlot)),
        new Mutant(
            "a latch is checked and taken in two steps",
            LATCHES,
            "acquireLatch",
            replaceCall("AtomicIntegerArray", "compareAndSet", InterleavingMutants::takeFree)));
  }

  /** Mutants that {@link StagingScenario} must detect. */
  public static List<Mutant> ofStaging() {
    return List.of(
        new Mutant(
            "a lock is listed only after the engine has it",
            "io.rutile.engine.staging.StoredLocks",
            "withPutsOf",
            replaceBody(code -> code.aload(0).areturn())));
  }

  /** Mutants that {@link MemoryLockScenario} must detect. */
  public static List<Mutant> ofMemoryLocks() {
    return List.of(
        new Mutant(
            "max_ts goes back when two raise it",
            MANAGER,
            "raiseMaxTs",
            replaceCall("AtomicLong", "compareAndSet", InterleavingMutants::setLong)),
        new Mutant(
            "a lock is gone before its write is applied",
            MANAGER + "$Slot",
            "publish",
            dropAssignment("lock")));
  }

  /** Replaces a compare-and-set with an unconditional write that reports success. */
  private static void setSlot(CodeBuilder code) {
    code.swap()
        .pop()
        .invokevirtual(ARRAY, "set", MethodTypeDesc.of(CD_void, CD_int, CD_int))
        .iconst_1();
  }

  /** Replaces a compare-and-set from free (0) to a tag with a separate read and write. */
  private static void takeFree(CodeBuilder code) {
    Label busy = code.newLabel();
    Label end = code.newLabel();
    code.swap()
        .pop()
        .dup_x2()
        .pop()
        .dup2()
        .invokevirtual(ARRAY, "get", MethodTypeDesc.of(CD_int, CD_int))
        .ifne(busy)
        .dup2_x1()
        .pop2()
        .invokevirtual(ARRAY, "set", MethodTypeDesc.of(CD_void, CD_int, CD_int))
        .iconst_1()
        .goto_(end)
        .labelBinding(busy)
        .pop2()
        .pop()
        .iconst_0()
        .labelBinding(end);
  }

  private static void setLong(CodeBuilder code) {
    code.dup2_x2()
        .pop2()
        .pop2()
        .invokevirtual(ATOMIC_LONG, "set", MethodTypeDesc.of(CD_void, CD_long))
        .iconst_1();
  }
}
