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

  private static final String MARKER = Threshold.class.getName().replace('.', '/');
  private static final ClassDesc VALUES = ClassDesc.of(Thresholds.class.getName());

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
      code.loadConstant(index).invokestatic(VALUES, "value", MethodTypeDesc.of(CD_int, CD_int));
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
    Map<String, Integer> known = indexes.get(owner);
    if (known != null) {
      return known;
    }
    ClassModel model = parse(owner);
    Map<String, Integer> found = new HashMap<>();
    model.superclass().ifPresent(parent -> found.putAll(thresholdsOf(parent.asInternalName())));
    model.interfaces().forEach(parent -> found.putAll(thresholdsOf(parent.asInternalName())));
    model.fields().forEach(field -> found.remove(field.fieldName().stringValue()));
    List<Instruction> initializer =
        model.methods().stream()
            .filter(method -> method.methodName().equalsString(CLASS_INIT_NAME))
            .flatMap(method -> method.code().orElseThrow().elementStream())
            .filter(Instruction.class::isInstance)
            .map(Instruction.class::cast)
            .toList();
    for (int at = 0; at < initializer.size(); at++) {
      if (initializer.get(at) instanceof InvokeInstruction call
          && call.owner().asInternalName().equals(MARKER)) {
        int arguments = call.typeSymbol().parameterCount();
        declare(owner, initializer.subList(at - arguments, at + 2), found);
      }
    }
    indexes.put(owner, found);
    return found;
  }

  /**
   * Registers the threshold that {@code statement} initializes. The statement consists of the
   * instructions for the arguments, the call and the assignment.
   */
  private static void declare(
      String owner, List<Instruction> statement, Map<String, Integer> found) {
    if (!(statement.getLast() instanceof FieldInstruction field
        && statement.getFirst() instanceof ConstantInstruction first
        && statement.get(statement.size() - 3) instanceof ConstantInstruction standard)) {
      throw new IllegalStateException(
          owner + ": a threshold must initialize an int field from constants");
    }
    String name = field.name().stringValue();
    int index =
        Thresholds.declare(
            owner.substring(owner.lastIndexOf('/') + 1) + "." + name,
            statement.size() == 3 ? 1 : (Integer) first.constantValue(),
            (Integer) standard.constantValue());
    found.put(name, index);
  }

  private static ClassModel parse(String owner) {
    try {
      return ClassFile.of().parse(MutantLoader.read(owner));
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException("failed to read " + owner, e);
    }
  }
}
