package io.rutile.base.mutant;

import java.lang.classfile.CodeTransform;

/**
 * A fault injected into one method, for mutation testing.
 *
 * @param name the mutant's name in reports
 * @param className the binary name of the class to change
 * @param methodName the method to change, including all overloads
 * @param transform the change to the method's code
 */
public record Mutant(String name, String className, String methodName, CodeTransform transform) {
  @Override
  public String toString() {
    return name;
  }
}
