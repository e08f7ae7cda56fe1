package io.rutile.base.mutant;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeTransform;
import java.util.Arrays;
import java.util.List;

/** Reloads the packages under test with one class mutated. All other classes are shared. */
public final class MutantLoader extends ClassLoader {
  private final Mutant mutant;
  private final List<String> prefixes;

  /**
   * @param prefixes the name prefixes of the classes to reload
   */
  public MutantLoader(Mutant mutant, List<String> prefixes) {
    super(MutantLoader.class.getClassLoader());
    this.mutant = mutant;
    this.prefixes = List.copyOf(prefixes);
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    if (prefixes.stream().noneMatch(name::startsWith)) {
      return super.loadClass(name, resolve);
    }
    synchronized (getClassLoadingLock(name)) {
      Class<?> loaded = findLoadedClass(name);
      return loaded != null ? loaded : define(name);
    }
  }

  private Class<?> define(String name) throws ClassNotFoundException {
    byte[] code = name.equals(mutant.className()) ? classFile(mutant) : read(name);
    return defineClass(name, code, 0, code.length);
  }

  /** Returns the mutated class file, for callers that load it themselves. */
  public static byte[] classFile(Mutant mutant) throws ClassNotFoundException {
    return mutate(mutant, read(mutant.className()));
  }

  static byte[] read(String name) throws ClassNotFoundException {
    String resource = name.replace('.', '/') + ".class";
    try (InputStream in = MutantLoader.class.getClassLoader().getResourceAsStream(resource)) {
      if (in == null) {
        throw new ClassNotFoundException(name);
      }
      return in.readAllBytes();
    } catch (IOException e) {
      throw new ClassNotFoundException(name, e);
    }
  }

  private static byte[] mutate(Mutant mutant, byte[] code) {
    ClassModel model = ClassFile.of().parse(code);
    boolean found =
        model.methods().stream()
            .anyMatch(method -> method.methodName().equalsString(mutant.methodName()));
    if (!found) {
      throw new IllegalArgumentException("no method to change for mutant " + mutant);
    }
    byte[] changed = transform(model, mutant.methodName(), mutant.transform());
    // Any transform re-encodes the method, so compare with a no-op transform rather than with the
    // original bytes.
    if (Arrays.equals(changed, transform(model, mutant.methodName(), CodeTransform.ACCEPT_ALL))) {
      throw new IllegalArgumentException("mutant " + mutant + " changes nothing");
    }
    return changed;
  }

  private static byte[] transform(ClassModel model, String methodName, CodeTransform change) {
    return ClassFile.of()
        .transformClass(
            model,
            ClassTransform.transformingMethodBodies(
                method -> method.methodName().equalsString(methodName), change));
  }
}
