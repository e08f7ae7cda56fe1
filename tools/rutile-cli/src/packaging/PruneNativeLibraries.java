import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Deletes from jars the native libraries that a package cannot load. Every project names its
 * platforms differently, so the architecture is read from the ELF header.
 *
 * <pre>java PruneNativeLibraries.java PROGRAM_OF_THE_TARGET JAR...</pre>
 */
public final class PruneNativeLibraries {
  private static final Pattern LIBRARY = Pattern.compile(".*\\.(so|dll|dylib|jnilib)");

  /** Systems whose libraries have the same header as those for Linux with glibc. */
  private static final Pattern OTHER_SYSTEM = Pattern.compile("(?i).*(musl|bsd).*");

  private static final int MAGIC_AND_CLASS_BYTES = 5;
  private static final int MACHINE_OFFSET = 18;

  private PruneNativeLibraries() {}

  public static void main(String[] arguments) throws IOException {
    String target = platform(Path.of(arguments[0]));
    for (String jar : Arrays.copyOfRange(arguments, 1, arguments.length)) {
      try (FileSystem zip = FileSystems.newFileSystem(Path.of(jar));
          Stream<Path> entries = Files.walk(zip.getPath("/"))) {
        for (Path library : entries.filter(entry -> matches(LIBRARY, entry)).toList()) {
          if (matches(OTHER_SYSTEM, library) || !platform(library).equals(target)) {
            Files.delete(library);
          }
        }
      }
    }
  }

  private static boolean matches(Pattern pattern, Path entry) {
    return pattern.matcher(entry.toString()).matches();
  }

  /** The fields of an ELF header that give the file format, word size and architecture. */
  private static String platform(Path file) throws IOException {
    byte[] header = new byte[MACHINE_OFFSET + 2];
    try (InputStream in = Files.newInputStream(file)) {
      in.readNBytes(header, 0, header.length);
    }
    return HexFormat.of().formatHex(header, 0, MAGIC_AND_CLASS_BYTES)
        + HexFormat.of().formatHex(header, MACHINE_OFFSET, header.length);
  }
}
