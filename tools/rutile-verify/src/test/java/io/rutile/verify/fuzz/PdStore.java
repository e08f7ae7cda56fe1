package io.rutile.verify.fuzz;

import io.rutile.base.clock.Clock;
import io.rutile.engine.memory.MemoryRaftLog;
import io.rutile.meta.Bootstrap;
import io.rutile.meta.MetaStoreOptions;
import io.rutile.meta.PeerTransport;
import io.rutile.meta.RaftMetaStore;
import io.rutile.proto.pdmetapb.MemberRecord;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.awaitility.Awaitility;

/** PD's replicated store with one member, whose log is in memory. Used by one thread. */
final class PdStore implements AutoCloseable {
  static final long MEMBER = 1;

  /** Errors that would have terminated the process. */
  final ConcurrentLinkedQueue<Throwable> fatal = new ConcurrentLinkedQueue<>();

  final RaftMetaStore store;

  PdStore(Path directory) {
    try {
      Files.createDirectories(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    store =
        new RaftMetaStore(
            new MetaStoreOptions(
                MEMBER,
                directory,
                new MemoryRaftLog(),
                PeerTransport.NONE,
                Clock.system(),
                10,
                10,
                1_000,
                new SplittableRandom(1),
                nanos -> {},
                fatal::add),
            Bootstrap.of(List.of(MemberRecord.newBuilder().setId(MEMBER).build())));
    Awaitility.await().until(() -> store.leadership().serving());
  }

  @Override
  public void close() {
    store.close();
  }
}
