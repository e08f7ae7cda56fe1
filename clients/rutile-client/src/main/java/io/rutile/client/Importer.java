package io.rutile.client;

import io.rutile.client.internal.route.Entry;
import io.rutile.client.internal.route.RequestException;
import io.rutile.client.internal.route.RequestException.Kind;
import io.rutile.client.internal.transfer.Checkpoint;
import io.rutile.client.internal.transfer.JsonLines;
import io.rutile.client.internal.transfer.LineReader;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Runs one import for {@link Bulk}. Lines are written in rounds: groups of entries that are in
 * flight together ({@link WriteRound}). The next round is parsed while the previous one is being
 * written, so two rounds are in memory. All lines before an invalid line are written before the
 * error is reported. Owned by the calling thread.
 */
final class Importer {
  /**
   * A run of consecutive input lines.
   *
   * @param lineNumbers the line number of each entry
   * @param end the checkpoint state after these lines are written
   * @param failure why the next line could not be read
   */
  private record ParsedLines(
      WriteRound round,
      List<Long> lineNumbers,
      Checkpoint.State end,
      @Nullable Exception failure) {}

  private final Bulk bulk;
  private final LineReader input;
  private final Optional<Checkpoint> checkpoint;
  private long linesWritten;
  private long entriesWritten;

  Importer(Bulk bulk, InputStream in) throws IOException {
    this.bulk = bulk;
    this.input = new LineReader(in);
    this.checkpoint = bulk.checkpoint("import");
  }

  long run() throws IOException {
    if (checkpoint.isPresent()) {
      resume(checkpoint.get());
    }
    ParsedLines lines = read();
    while (true) {
      CompletableFuture<Void> write = lines.round().put(bulk.db, bulk.raw);
      ParsedLines next = lines.round().isFull() ? read() : null;
      completeRound(lines, write);
      if (next == null) {
        break;
      }
      lines = next;
    }
    if (lines.failure() != null) {
      throw importFailure("line " + (linesWritten + 1) + ": ", lines.failure(), 0);
    }
    if (checkpoint.isPresent()) {
      checkpoint.get().delete();
    }
    return entriesWritten;
  }

  /** Skips the lines that were already imported, and verifies that the checkpoint can be saved. */
  private void resume(Checkpoint checkpointFile) throws IOException {
    Checkpoint.State state = checkpointFile.load().orElse(position());
    String line;
    while (input.lines() < state.position() && (line = input.next()) != null) {
      entriesWritten += line.isBlank() ? 0 : 1;
    }
    if (!position().equals(state)) {
      throw new IllegalArgumentException(
          "the first "
              + state.position()
              + " lines are not those that were imported before; delete "
              + checkpointFile.file()
              + " to start again");
    }
    linesWritten = state.position();
    checkpointFile.save(state);
  }

  private Checkpoint.State position() {
    return new Checkpoint.State(input.lines(), input.checksum());
  }

  private ParsedLines read() {
    WriteRound round = new WriteRound();
    List<Long> lineNumbers = new ArrayList<>();
    Checkpoint.State end = position();
    try {
      String line;
      while (!round.isFull() && (line = input.next()) != null) {
        if (!line.isBlank()) {
          Entry entry = JsonLines.parse(line);
          round.add(new KeyValue(Bytes.wrap(entry.key()), Bytes.wrap(entry.value())));
          lineNumbers.add(input.lines());
        }
        end = position();
      }
      return new ParsedLines(round, lineNumbers, end, null);
    } catch (IllegalArgumentException | IOException e) {
      return new ParsedLines(round, lineNumbers, end, e);
    }
  }

  private void completeRound(ParsedLines lines, CompletableFuture<Void> write) {
    await(lines, 0, lines.lineNumbers().size(), write);
    linesWritten = lines.end().position();
    entriesWritten += lines.lineNumbers().size();
    try {
      if (checkpoint.isPresent()) {
        checkpoint.get().save(lines.end());
      }
    } catch (IOException e) {
      throw importFailure("cannot save the checkpoint: ", e, 0);
    }
    bulk.progress.accept(entriesWritten);
  }

  /** Waits for a range of entries to be written. Bisects a rejected range to find the bad line. */
  private void await(ParsedLines lines, int from, int to, CompletableFuture<Void> write) {
    try {
      Calls.awaitWrite(write);
    } catch (RutileClientException e) {
      long lastSent = lines.lineNumbers().get(lines.lineNumbers().size() - 1);
      linesWritten = lines.lineNumbers().get(from) - 1;
      if (!isRejection(e)) {
        throw importFailure("", e, lastSent);
      }
      if (to - from == 1) {
        long line = linesWritten + 1;
        throw importFailure("line " + line + ": ", e, lastSent > line ? lastSent : 0);
      }
      int middle = (from + to) >>> 1;
      await(lines, from, middle, lines.round().slice(from, middle).put(bulk.db, bulk.raw));
      await(lines, middle, to, lines.round().slice(middle, to).put(bulk.db, bulk.raw));
    }
  }

  /**
   * Returns whether the cluster rejected the write. A raw batch that is rejected after its first
   * region was written fails as undetermined, with the rejection as its cause.
   */
  private static boolean isRejection(RutileClientException e) {
    return e instanceof RejectedException
        || e instanceof PermissionDeniedException
        || (e.getCause() != null
            && RequestException.hasKind(e.getCause(), Kind.REJECTED, Kind.PERMISSION_DENIED));
  }

  /**
   * Creates the exception for a failed import, with a message that says which lines were written.
   *
   * @param lastSent the number of the last line that was sent and may have been written, or 0 if
   *     there is no such line
   */
  private ImportException importFailure(String prefix, Exception cause, long lastSent) {
    String written =
        linesWritten == 0
            ? "No line was written"
            : linesWritten == 1
                ? "Line 1 was written"
                : "Lines 1 to " + linesWritten + " were written";
    if (lastSent > 0) {
      String others = " lines up to " + lastSent + " may have been";
      written = linesWritten == 0 ? "Some" + others + " written" : written + ", and other" + others;
    }
    return new ImportException(
        prefix + cause.getMessage() + ". " + written + ".", linesWritten, cause);
  }
}
