package io.rutile.base.mutant;

import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.util.function.Consumer;

/** Bytecode transforms for building mutants. */
public final class Mutations {
  private Mutations() {}

  /** Replaces the whole method body. */
  public static CodeTransform replaceBody(Consumer<CodeBuilder> body) {
    return new CodeTransform() {
      @Override
      public void accept(CodeBuilder builder, CodeElement element) {
        // Drop the original code.
      }

      @Override
      public void atEnd(CodeBuilder builder) {
        body.accept(builder);
      }
    };
  }

  public static CodeTransform returnBoolean(boolean value) {
    return replaceBody(code -> code.loadConstant(value ? 1 : 0).ireturn());
  }

  public static CodeTransform doNothing() {
    return replaceBody(CodeBuilder::return_);
  }

  /**
   * Replaces {@code Math.min(a, b)} on longs with a if {@code first} is set, and with b otherwise.
   */
  public static CodeTransform replaceMinWithOperand(boolean first) {
    return (builder, element) -> {
      boolean isMin =
          element instanceof InvokeInstruction call
              && call.owner().name().equalsString("java/lang/Math")
              && call.name().equalsString("min")
              && call.type().equalsString("(JJ)J");
      if (!isMin) {
        builder.with(element);
      } else if (first) {
        builder.pop2();
      } else {
        builder.dup2_x2().pop2().pop2();
      }
    };
  }

  /** Removes assignments to the field. */
  public static CodeTransform dropAssignment(String field) {
    return (builder, element) -> {
      if (element instanceof FieldInstruction access
          && access.opcode() == Opcode.PUTFIELD
          && access.name().equalsString(field)) {
        boolean wide = access.type().equalsString("J") || access.type().equalsString("D");
        (wide ? builder.pop2() : builder.pop()).pop();
      } else {
        builder.with(element);
      }
    };
  }

  /** Makes reads of a long field return 0. */
  public static CodeTransform readAsZero(String field) {
    return (builder, element) -> {
      if (element instanceof FieldInstruction access
          && access.opcode() == Opcode.GETFIELD
          && access.name().equalsString(field)) {
        builder.pop().lconst_0();
      } else {
        builder.with(element);
      }
    };
  }

  /**
   * Replaces calls of a method with {@code replacement}, which must consume the arguments on the
   * stack and push the result.
   *
   * @param owner the simple name of the call's target class, with a dollar sign if nested
   */
  public static CodeTransform replaceCall(
      String owner, String method, Consumer<CodeBuilder> replacement) {
    return (builder, element) -> {
      if (isCall(element, owner, method)) {
        replacement.accept(builder);
      } else {
        builder.with(element);
      }
    };
  }

  /** Inserts {@code before} ahead of each call of a method, with the arguments on the stack. */
  public static CodeTransform beforeCall(
      String owner, String method, Consumer<CodeBuilder> before) {
    return (builder, element) -> {
      if (isCall(element, owner, method)) {
        before.accept(builder);
      }
      builder.with(element);
    };
  }

  /** Inserts code at the start of the method. */
  public static CodeTransform atStart(Consumer<CodeBuilder> prologue) {
    return new CodeTransform() {
      @Override
      public void atStart(CodeBuilder builder) {
        prologue.accept(builder);
      }

      @Override
      public void accept(CodeBuilder builder, CodeElement element) {
        builder.with(element);
      }
    };
  }

  private static boolean isCall(CodeElement element, String owner, String method) {
    return element instanceof InvokeInstruction call
        && call.owner().name().stringValue().endsWith("/" + owner)
        && call.name().equalsString(method);
  }
}
