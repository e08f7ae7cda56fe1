package io.rutile.meta;

import com.google.protobuf.ByteString;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.pdmetapb.MetaSnapshot;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A snapshot that is being received into a temporary file. Closing it deletes the file, unless it
 * was installed. Used by one thread at a time; methods block on the disk.
 */
public final class IncomingSnapshot implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(IncomingSnapshot.class);
  private static final String PREFIX = "incoming-snapshot-";
  private static final AtomicLong NEXT_NUMBER = new AtomicLong();

  private final Path path;
  private final Message message;
  private final Consumer<MetaTask> loop;

  IncomingSnapshot(Path directory, Message message, Consumer<MetaTask> loop) {
    this.path = directory.resolve(PREFIX + NEXT_NUMBER.incrementAndGet());
    this.message = message;
    this.loop = loop;
  }

  /** Deletes the files that a crash left behind. */
  static void deleteAll(Path directory) {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, PREFIX + "*")) {
      for (Path file : files) {
        Files.deleteIfExists(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot clean up " + directory, e);
    }
  }

  /** Appends a chunk of the sender's file. */
  public void append(ByteString chunk) throws IOException {
    try (OutputStream out =
        Files.newOutputStream(path, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
      chunk.writeTo(out);
    }
  }

  /**
   * Hands the complete file to the store. The result completes once Raft has installed or ignored
   * it.
   *
   * @throws io.rutile.base.error.CorruptionException if the file fails its checksum
   */
  public CompletableFuture<Void> install() throws IOException {
    MessageFile<MetaSnapshot> file = SnapshotStore.fileAt(path);
    ByteString inlineData = message.getSnapshot().getData();
    if (!inlineData.isEmpty()) {
      file.save(MetaSnapshot.parseFrom(inlineData));
    }
    try (FileChannel channel = FileChannel.open(path, StandardOpenOption.WRITE)) {
      channel.force(true);
    }
    file.verify();
    CompletableFuture<Void> done = new CompletableFuture<>();
    loop.accept(new MetaTask.Install(message, path, done));
    return done;
  }

  @Override
  public void close() {
    try {
      Files.deleteIfExists(path);
    } catch (IOException e) {
      LOG.warn("failed to delete a received PD snapshot", e);
    }
  }
}
