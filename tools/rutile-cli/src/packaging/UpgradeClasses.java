import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassFile.ClassHierarchyResolverOption;
import java.lang.classfile.ClassFile.StackMapsOption;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassTransform;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;

/**
 * Rewrites a jar in place, upgrading its old class files. The JVM verifies classes older than Java
 * 6 slowly at every start, and leaves them out of its startup caches.
 *
 * <pre>java UpgradeClasses.java JAR</pre>
 */
public final class UpgradeClasses {
  private UpgradeClasses() {}

  public static void main(String[] arguments) throws IOException {
    Path jar = Path.of(arguments[0]);
    Map<ZipEntry, byte[]> contents = new LinkedHashMap<>();
    try (ZipFile old = new ZipFile(jar.toFile())) {
      for (ZipEntry entry : Collections.list(old.entries())) {
        contents.put(entry, old.getInputStream(entry).readAllBytes());
      }
    }
    // Rewriting a jar invalidates its startup caches, so do it only if needed.
    if (contents.entrySet().stream().anyMatch(file -> isOld(file.getKey(), file.getValue()))) {
      write(jar, contents);
    }
  }

  private static boolean isOld(ZipEntry entry, byte[] content) {
    return entry.getName().endsWith(".class")
        && ClassFile.of().parse(content).majorVersion() < ClassFile.JAVA_6_VERSION;
  }

  private static void write(Path jar, Map<ZipEntry, byte[]> contents) throws IOException {
    Path written = jar.resolveSibling(jar.getFileName() + ".new");
    try (URLClassLoader loader = new URLClassLoader(new URL[] {jar.toUri().toURL()});
        ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(written))) {
      ClassFile format =
          ClassFile.of(
              StackMapsOption.GENERATE_STACK_MAPS,
              ClassHierarchyResolverOption.of(ClassHierarchyResolver.ofResourceParsing(loader)));
      for (Map.Entry<ZipEntry, byte[]> file : contents.entrySet()) {
        ZipEntry copy = new ZipEntry(file.getKey().getName());
        copy.setTime(file.getKey().getTime());
        out.putNextEntry(copy);
        byte[] content = file.getValue();
        out.write(isOld(copy, content) ? upgraded(format, content) : content);
      }
    }
    Files.move(written, jar, StandardCopyOption.REPLACE_EXISTING);
  }

  private static byte[] upgraded(ClassFile format, byte[] content) {
    // Copy instruction by instruction: a method body that is copied whole gets no stack maps.
    return format.transformClass(
        format.parse(content),
        ClassTransform.transformingMethodBodies((code, element) -> code.with(element))
            .andThen(
                ClassTransform.endHandler(made -> made.withVersion(ClassFile.JAVA_8_VERSION, 0))));
  }
}
