package io.rutile.base.mutant;

import static java.lang.constant.ConstantDescs.CD_int;
import static java.lang.constant.ConstantDescs.CLASS_INIT_NAME;

import io.rutile.base.threshold.Threshold;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Instruction;
import java.lang.classfile.constantpool.FieldRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Loads Rutile's classes a second time, with every read of a {@link Threshold} replaced by a call
 * of {@link Thresholds#value}. The classes that other tests use stay as they are.
 */
final class ThresholdLoader extends ClassLoader {
  /**
   * Packages that are not reloaded: those without thresholds, and the native bindings with their
   * types, which must be loaded only once.
   */
  private static final List<String> SHARED =
      List.of(
          "io.rutile.base.",
          "io.rutile.proto.",
          "io.rutile.raft.",
          "io.rutile.engine.api.",
          "io.rutile.engine.crypt.",
          "io.rutile.engine.logformat.",
          "io.rutile.engine.rocks.ffi.",
          "io.rutile.engine.zstd.");

  /**
   * This class is reloaded despite its package: it has a threshold, and no shared class refers to
   * it.
   */
  private static final String NOT_SHARED = "io.rutile.engine.api.NeighborLookup";

  private static final String THRESHOLD_CLASS = Threshold.class.getName().replace('.', '/');
  private static final ClassDesc THRESHOLDS_CLASS = ClassDesc.of(Thresholds.class.getName());

  /**
   * Threshold indexes by internal class name and field name, including inherited fields. Guarded by
   * this.
   */
  private final Map<String, Map<String, Integer>> indexes = new HashMap<>();

  ThresholdLoader() {
    super(ThresholdLoader.class.getClassLoader());
  }

  @Override
  protected synchronized Class<?> loadClass(String name, boolean resolve)
      throws ClassNotFoundException {
    if (!name.startsWith("io.rutile.")
        || (SHARED.stream().anyMatch(name::startsWith) && !name.equals(NOT_SHARED))) {
      return super.loadClass(name, resolve);
    }
    Class<?> loaded = findLoadedClass(name);
    if (loaded != null) {
      return loaded;
    }
    byte[] code = rewrite(MutantLoader.read(name));
    return defineClass(name, code, 0, code.length, ThresholdLoader.class.getProtectionDomain());
  }

  private byte[] rewrite(byte[] code) {
    ClassModel model = ClassFile.of().parse(code);
    for (PoolEntry entry : model.constantPool()) {
      if (entry instanceof FieldRefEntry field && indexOf(field) != null) {
        return ClassFile.of()
            .transformClass(
                model,
                ClassTransform.transformingMethodBodies(
                    method -> !method.methodName().equalsString(CLASS_INIT_NAME), this::redirect));
      }
    }
    return code;
  }

  private void redirect(CodeBuilder code, CodeElement element) {
    Integer index = element instanceof FieldInstruction read ? indexOf(read.field()) : null;
    if (index == null) {
      code.with(element);
    } else {
      code.loadConstant(index)
          .invokestatic(THRESHOLDS_CLASS, "value", MethodTypeDesc.of(CD_int, CD_int));
    }
  }

  private @Nullable Integer indexOf(FieldRefEntry field) {
    return field.type().equalsString("I")
        ? thresholdsOf(field.owner().asInternalName()).get(field.name().stringValue())
        : null;
  }

  private Map<String, Integer> thresholdsOf(String owner) {
    if (!owner.startsWith("io/rutile/")) {
      return Map.of();
    }
    Map<String, Integer> cached = indexes.get(owner);
    if (cached != null) {
      return cached;
    }
    ClassModel model = parse(owner);
    Map<String, Integer> thresholds = new HashMap<>();
    model
        .superclass()
        .ifPresent(parent -> thresholds.putAll(thresholdsOf(parent.asInternalName())));
    model.interfaces().forEach(parent -> thresholds.putAll(thresholdsOf(parent.asInternalName())));
    model.fields().forEach(field -> thresholds.remove(field.fieldName().stringValue()));
    List<Instruction> initializer =
        model.methods().stream()
            .filter(method -> method.methodName().equalsString(CLASS_INIT_NAME))
            .flatMap(method -> method.code().orElseThrow().elementStream())
            .filter(Instruction.class::isInstance)
            .map(Instruction.class::cast)
            .toList();
    for (int i = 0; i < initializer.size(); i++) {
      if (initializer.get(i) instanceof InvokeInstruction call
          && call.owner().asInternalName().equals(THRESHOLD_CLASS)) {
        int arguments = call.typeSymbol().parameterCount();
        declare(owner, initializer.subList(i - arguments, i + 2), thresholds);
      }
    }
    indexes.put(owner, thresholds);
    return thresholds;
  }

  /**
   * Registers the threshold that {@code statement} initializes. The statement consists of the
   * instructions for the arguments, the call and the assignment.
   */
  private static void declare(
      String owner, List<Instruction> statement, Map<String, Integer> thresholds) {
    if (!(statement.getLast() instanceof FieldInstruction field
        && statement.getFirst() instanceof ConstantInstruction first
        && statement.get(statement.size() - 3) instanceof ConstantInstruction defaultValue)) {
      throw new IllegalStateException(
          owner + ": a threshold must initialize an int field from constants");
    }
    String name = field.name().stringValue();
    int index =
        Thresholds.declare(
            owner.substring(owner.lastIndexOf('/') + 1) + "." + name,
            statement.size() == 3 ? 1 : (Integer) first.constantValue(),
            (Integer) defaultValue.constantValue());
    thresholds.put(name, index);
  }

  private static ClassModel parse(String owner) {
    try {
      return ClassFile.of().parse(MutantLoader.read(owner));
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException("failed to read " + owner, e);
    }
  }
}
