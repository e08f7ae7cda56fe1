package io.rutile.verify.compatibility;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Reads the class files of a module, which the build may supply as a directory or as a jar. */
final class ClassFiles {
  private ClassFiles() {}

  /** All class files of the module that contains {@code member}, by class name. */
  static Map<String, byte[]> ofModuleWith(Class<?> member) throws Exception {
    Path module = Path.of(member.getProtectionDomain().getCodeSource().getLocation().toURI());
    if (Files.isDirectory(module)) {
      return readAll(module);
    }
    try (FileSystem jar = FileSystems.newFileSystem(module)) {
      return readAll(jar.getPath("/"));
    }
  }

  private static Map<String, byte[]> readAll(Path root) throws IOException {
    Map<String, byte[]> classes = new TreeMap<>();
    try (Stream<Path> files = Files.walk(root.resolve("io/rutile"))) {
      for (Path file : files.filter(path -> path.toString().endsWith(".class")).toList()) {
        String name = root.relativize(file).toString().replaceFirst("\\.class$", "");
        classes.put(name.replace('/', '.'), Files.readAllBytes(file));
      }
    }
    return classes;
  }
}
