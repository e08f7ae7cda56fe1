package io.rutile.verify.compatibility;

import static java.util.stream.Collectors.joining;

import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The public API of a set of classes. For each public type, it holds one signature per supertype
 * and per accessible member, including inherited members. A later API is compatible if it has every
 * signature, and adds no requirement to the types that applications can implement.
 *
 * <p>japicmp 0.27 is no substitute: it accepts a type that becomes sealed, an annotation element
 * that loses its default, and a change to a nested or array type argument.
 */
record PublicApi(SortedMap<String, SortedSet<String>> types) {
  private static final String EXTENSIBLE = "extensible";
  private static final String REQUIRES = "requires ";
  private static final String INDENT = "  ";

  static PublicApi of(Collection<Class<?>> classes) {
    SortedMap<String, SortedSet<String>> types = new TreeMap<>();
    classes.stream()
        .filter(PublicApi::isAccessible)
        .forEach(type -> types.put(type.getName(), signatures(type)));
    return new PublicApi(types);
  }

  /** The inverse of {@link #lines}. */
  static PublicApi parse(List<String> lines) {
    SortedMap<String, SortedSet<String>> types = new TreeMap<>();
    SortedSet<String> signatures = new TreeSet<>();
    for (String line : lines) {
      if (line.startsWith(INDENT)) {
        signatures.add(line.strip());
      } else {
        signatures = new TreeSet<>();
        types.put(line, signatures);
      }
    }
    return new PublicApi(types);
  }

  List<String> lines() {
    List<String> lines = new ArrayList<>();
    types.forEach((type, signatures) -> {
      lines.add(type);
      signatures.forEach(signature -> lines.add(INDENT + signature));
    });
    return lines;
  }

  /** The changes since {@code released} that can break an application written for it. */
  List<String> breakingChangesSince(PublicApi released) {
    List<String> breaks = new ArrayList<>();
    released.types.forEach((type, before) -> {
      Set<String> current = types.get(type);
      if (current == null) {
        breaks.add(type + " was removed");
        return;
      }
      before.stream()
          .filter(signature -> !signature.startsWith(REQUIRES) && !current.contains(signature))
          .forEach(signature -> breaks.add(type + " lost: " + signature));
      if (before.contains(EXTENSIBLE)) {
        current.stream()
            .filter(signature -> signature.startsWith(REQUIRES) && !before.contains(signature))
            .forEach(signature -> breaks.add(type + " now " + signature));
      }
    });
    return breaks;
  }

  static SortedSet<String> signatures(Class<?> type) {
    SortedSet<String> signatures = new TreeSet<>();
    signatures.add(type.isInterface() ? "interface" : "class");
    Set<Class<?>> hierarchy = new LinkedHashSet<>();
    addHierarchy(type, hierarchy);
    for (Class<?> owner : hierarchy) {
      if (owner != type && isAccessible(owner)) {
        signatures.add("extends " + name(owner));
      }
      if (!isJdk(owner)) {
        addMembers(type, owner, signatures);
      }
    }
    boolean constructible = type.isInterface();
    for (Constructor<?> constructor : type.getDeclaredConstructors()) {
      if (isAccessible(constructor.getModifiers())) {
        constructible = true;
        String kind = Modifier.isAbstract(type.getModifiers()) ? "super" : "new";
        signatures.add(prefix(constructor.getModifiers()) + kind + parameters(constructor));
      }
    }
    if (constructible && !type.isSealed() && !Modifier.isFinal(type.getModifiers())) {
      signatures.add(EXTENSIBLE);
      addRequirements(type, signatures);
    }
    return signatures;
  }

  private static void addHierarchy(Class<?> type, Set<Class<?>> hierarchy) {
    if (type != null && type != Object.class && hierarchy.add(type)) {
      addHierarchy(type.getSuperclass(), hierarchy);
      Arrays.stream(type.getInterfaces()).forEach(parent -> addHierarchy(parent, hierarchy));
    }
  }

  private static void addMembers(Class<?> type, Class<?> owner, Set<String> signatures) {
    for (Field field : owner.getDeclaredFields()) {
      if (isAccessible(field.getModifiers())) {
        signatures.add(
            prefix(field.getModifiers()) + field.getName() + ": " + name(field.getGenericType()));
      }
    }
    for (Method method : owner.getDeclaredMethods()) {
      int modifiers = method.getModifiers();
      boolean inherited = owner == type || !owner.isInterface() || !Modifier.isStatic(modifiers);
      if (inherited
          && isAccessible(modifiers)
          && !method.isSynthetic()
          && !isObjectMethod(method)) {
        String result = name(method.getGenericReturnType());
        signatures.add(prefix(modifiers) + method.getName() + parameters(method) + ": " + result);
      }
    }
  }

  /**
   * Adds the methods that a subtype must implement, or the annotation elements that have no
   * default.
   */
  private static void addRequirements(Class<?> type, Set<String> signatures) {
    List<Method> methods = new ArrayList<>(List.of(type.getMethods()));
    methods.addAll(List.of(type.getDeclaredMethods()));
    for (Method method : methods) {
      if (Modifier.isAbstract(method.getModifiers()) && method.getDefaultValue() == null) {
        signatures.add(REQUIRES + method.getName() + parameters(method));
      }
    }
  }

  /** Includes the checked exceptions, since adding or removing one breaks callers' source code. */
  private static String parameters(Executable executable) {
    String checked =
        Arrays.stream(executable.getExceptionTypes())
            .filter(thrown -> !RuntimeException.class.isAssignableFrom(thrown))
            .map(thrown -> " throws " + name(thrown))
            .sorted()
            .collect(joining());
    return Arrays.stream(executable.getGenericParameterTypes())
        .map(PublicApi::name)
        .collect(joining(", ", "(", (executable.isVarArgs() ? "...)" : ")") + checked));
  }

  private static String prefix(int modifiers) {
    return (Modifier.isProtected(modifiers) ? "protected " : "")
        + (Modifier.isStatic(modifiers) ? "static " : "");
  }

  /** Returns the type's name. JDK types are unambiguous without their packages. */
  private static String name(Type type) {
    return type.getTypeName().replaceAll("\\bjava\\.(?:[a-z]+\\.)+", "");
  }

  private static boolean isObjectMethod(Method method) {
    return Arrays.stream(Object.class.getMethods())
        .anyMatch(objectMethod ->
            objectMethod.getName().equals(method.getName())
                && Arrays.equals(objectMethod.getParameterTypes(), method.getParameterTypes()));
  }

  private static boolean isJdk(Class<?> type) {
    return type.getName().startsWith("java.");
  }

  private static boolean isAccessible(Class<?> type) {
    Class<?> outer = type.getEnclosingClass();
    return isAccessible(type.getModifiers()) && (outer == null || isAccessible(outer));
  }

  private static boolean isAccessible(int modifiers) {
    return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
  }
}
