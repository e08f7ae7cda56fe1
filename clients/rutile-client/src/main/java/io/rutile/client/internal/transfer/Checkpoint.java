package io.rutile.client.internal.transfer;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.DSYNC;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A small file from which an export or import resumes after a crash. It is replaced atomically, and
 * a non-empty file that is not a checkpoint of the same job is never touched.
 *
 * @param job one line of ASCII that identifies the work and its cluster
 */
public record Checkpoint(Path file, String job) {
  private static final String HEADER = "rutile checkpoint 1\n";
  private static final Pattern CONTENT =
      Pattern.compile(HEADER + "(.*)\n(\\d{1,19}) (\\d{1,19})\n");
  private static final int MAX_BYTES = 64 << 10;

  /**
   * The progress of a job.
   *
   * @param position the timestamp of an export, or the number of lines that an import has written
   * @param tag the ID of an export, or the checksum of the imported lines
   */
  public record State(long position, long tag) {}

  /**
   * Returns the saved state, or empty if the file is missing or empty.
   *
   * @throws IllegalArgumentException if the file is not a checkpoint of this job
   */
  public Optional<State> load() throws IOException {
    if (Files.exists(file) && !Files.isRegularFile(file)) {
      throw new IllegalArgumentException("the checkpoint " + file + " is not a regular file");
    }
    String text;
    try (InputStream in = Files.newInputStream(file)) {
      text = new String(in.readNBytes(MAX_BYTES), ISO_8859_1);
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
    if (text.isEmpty()) {
      return Optional.empty();
    }
    Matcher content = CONTENT.matcher(text);
    if (!content.matches()) {
      throw new IllegalArgumentException(file + " exists and is not a checkpoint");
    }
    if (!content.group(1).equals(job)) {
      throw new IllegalArgumentException(
          file
              + " is the checkpoint of another job ("
              + content.group(1)
              + "); delete it to start again");
    }
    return Optional.of(
        new State(Long.parseLong(content.group(2)), Long.parseLong(content.group(3))));
  }

  public void save(State state) throws IOException {
    Path temporary = file.resolveSibling(file.getFileName() + ".next");
    String text = HEADER + job + "\n" + state.position() + " " + state.tag() + "\n";
    Files.writeString(temporary, text, ISO_8859_1, CREATE, WRITE, TRUNCATE_EXISTING, DSYNC);
    Files.move(temporary, file, ATOMIC_MOVE);
  }

  public void delete() throws IOException {
    Files.deleteIfExists(file);
  }
}
