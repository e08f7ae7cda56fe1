import java.io.File;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Packs the server into rutile-test's jar, where {@code ServerBundle} finds it.
 *
 * <pre>java BundleServer.java JAR WORK_DIR DISTRIBUTION JVM_OPTIONS_FILE</pre>
 */
public final class BundleServer {
  private static final String RESOURCES = "io/rutile/testing/server";
  private static final String MAIN_CLASS = "io.rutile.cli.TestClusterServer";
  private static final String CACHE = "start.aot";

  /** Must equal {@code ServerBundle.JAR_TIME}. */
  private static final FileTime JAR_TIME = FileTime.fromMillis(1_000_000_000_000L);

  /** Native libraries for anything but Linux and macOS on x86-64 and Arm. */
  private static final Pattern OTHER_PLATFORMS =
      Pattern.compile(
          ".*(\\.dll|(ppc64|s390x|riscv64|linux32|i386|mips64|loongarch64|/arm/|freebsd).*\\.so)");

  private BundleServer() {}

  public static void main(String[] arguments) throws IOException, InterruptedException {
    Path work = Path.of(arguments[1]);
    Path distribution = Path.of(arguments[2]);
    Path options = Path.of(arguments[3]);
    delete(work);
    Files.createDirectories(work);
    List<Path> jars = new ArrayList<>();
    try (Stream<Path> libraries = Files.list(distribution.resolve("lib"))) {
      for (Path jar : libraries.filter(file -> file.toString().endsWith(".jar")).sorted().toList()) {
        jars.add(copyTrimmed(jar, work));
      }
    }
    List<Path> files = new ArrayList<>(jars);
    files.addAll(List.of(train(work, jars, options), options, distribution.resolve("bin/find-jdk")));
    pack(files, Path.of(arguments[0]));
  }

  private static Path copyTrimmed(Path jar, Path directory) throws IOException {
    Path copy = Files.copy(jar, directory.resolve(jar.getFileName()));
    try (FileSystem zip = FileSystems.newFileSystem(copy);
        Stream<Path> entries = Files.walk(zip.getPath("/"))) {
      for (Path entry : entries.toList()) {
        if (OTHER_PLATFORMS.matcher(entry.toString()).matches()) {
          Files.delete(entry);
        }
      }
    }
    return Files.setLastModifiedTime(copy, JAR_TIME);
  }

  /** Starts a cluster once, which also proves that the files work. Returns the AOT cache. */
  private static Path train(Path work, List<Path> jars, Path options)
      throws IOException, InterruptedException {
    Path log = work.resolve("training.log");
    Process training =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "@" + options,
                "-XX:AOTCacheOutput=" + work.resolve(CACHE),
                "-cp",
                String.join(File.pathSeparator, jars.stream().map(Path::toString).toList()),
                MAIN_CLASS,
                "train",
                work.resolve("cluster").toString(),
                "store")
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    boolean finished = training.waitFor(10, TimeUnit.MINUTES);
    training.destroyForcibly().waitFor();
    delete(work.resolve("cluster"));
    if (!finished || training.exitValue() != 0 || !Files.exists(work.resolve(CACHE))) {
      throw new IOException("failed to build the AOT cache:\n" + Files.readString(log));
    }
    return work.resolve(CACHE);
  }

  /** Stores the files uncompressed, since every cluster unpacks them while a test waits. */
  private static void pack(List<Path> files, Path jar) throws IOException {
    try (FileSystem zip = FileSystems.newFileSystem(jar, Map.of("noCompression", true))) {
      Path directory = zip.getPath(RESOURCES);
      delete(directory);
      Files.createDirectories(directory);
      List<String> names = new ArrayList<>();
      for (Path file : files) {
        String name = file.getFileName().toString();
        names.add(name);
        Files.copy(file, directory.resolve(name));
      }
      Files.write(directory.resolve("index"), names);
    }
  }

  private static void delete(Path directory) throws IOException {
    if (Files.exists(directory)) {
      try (Stream<Path> files = Files.walk(directory)) {
        for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(file);
        }
      }
    }
  }
}
