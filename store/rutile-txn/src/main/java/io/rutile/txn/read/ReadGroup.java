package io.rutile.txn.read;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.error.RutileException;
import io.rutile.engine.api.CacheOnlyReads;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.IncompleteReadException;
import io.rutile.region.RaftKv;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.request.Dispatcher;
import io.rutile.txn.request.RequestContext;
import io.rutile.txn.request.RequestMemory;
import io.rutile.txn.request.RequestSnapshot;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A group of reads that share one task and one snapshot. It tracks which of them have no response
 * yet. Owned by the thread that runs the task.
 */
final class ReadGroup<R> {
  private static final int[] NONE = {};

  /** The values that were looked up in advance, which may cover only the first keys. */
  private record Prefetch(Cf cf, List<byte[]> keys, byte[] @Nullable [] values) {}

  private final RaftKv raftKv;
  private final List<Read<R>> reads;
  private final ReadExecutor.Sink<R> sink;

  /** The indexes of the reads that have no response yet, in order. */
  private int[] pending;

  ReadGroup(RaftKv raftKv, List<Read<R>> reads, ReadExecutor.Sink<R> sink) {
    this.raftKv = raftKv;
    this.reads = reads;
    this.sink = sink;
    this.pending = new int[reads.size()];
    for (int i = 0; i < pending.length; i++) {
      pending[i] = i;
    }
  }

  boolean isShort() {
    for (Read<R> read : reads) {
      if (!read.isShort() || read.context().getNotFillCache()) {
        return false;
      }
    }
    return reads.size() <= Dispatcher.MAX_SHORT_KEYS;
  }

  boolean isEmpty() {
    return pending.length == 0;
  }

  Read<R> first() {
    return reads.get(pending[0]);
  }

  void beforeSnapshot() {
    int remaining = 0;
    for (int index : pending) {
      try {
        reads.get(index).beforeSnapshot();
        pending[remaining++] = index;
      } catch (RuntimeException | Error e) {
        fail(index, e);
      }
    }
    if (remaining < pending.length) {
      pending = Arrays.copyOf(pending, remaining);
      if (remaining == 0) {
        sink.flush();
      }
    }
  }

  /**
   * Runs the reads and sends their responses. If a read is abandoned, for example because it would
   * block an inline attempt, that read and the following ones stay pending.
   */
  void read(
      RequestContext request, RequestSnapshot snapshot, RequestMemory memory, boolean cacheOnly) {
    Prefetch prefetch = cacheOnly ? null : prefetch(snapshot);
    for (int position = 0; position < pending.length; position++) {
      int index = pending[position];
      if (request.isBacklogged()) {
        keepPendingFrom(position);
        failAll(RequestContext.backloggedError());
        return;
      }
      R response;
      try {
        if (prefetch != null && position < prefetch.values.length) {
          snapshot.setPrefetched(
              prefetch.cf, prefetch.keys.get(position), prefetch.values[position]);
        }
        Read<R> read = reads.get(index);
        response =
            cacheOnly
                ? CacheOnlyReads.call(() -> read.read(snapshot, memory))
                : read.read(snapshot, memory);
      } catch (RuntimeException | Error e) {
        if (e instanceof IncompleteReadException || snapshot.isAbandoned()) {
          keepPendingFrom(position);
          return;
        }
        memory.close();
        fail(index, raftKv.onReadFailure(snapshot.regionId(), e));
        sink.flush();
        continue;
      }
      if (snapshot.isAbandoned()) {
        keepPendingFrom(position);
        return;
      }
      // The transport accounts for a large response from here on, so release its memory before the
      // next read.
      boolean large = memory.isLarge();
      if (large) {
        memory.close();
      }
      sink.onResponse(index, response);
      if (large) {
        sink.flush();
      }
    }
    end();
  }

  private void keepPendingFrom(int position) {
    pending = Arrays.copyOfRange(pending, position, pending.length);
    sink.flush();
  }

  /**
   * Looks up the keys of all reads together, if there are several, all in one CF and in the region.
   * Otherwise, or if that fails, each read finds its own value or error.
   */
  private @Nullable Prefetch prefetch(RegionSnapshot snapshot) {
    if (pending.length < 2) {
      return null;
    }
    List<byte[]> keys = new ArrayList<>(pending.length);
    Cf cf = null;
    for (int index : pending) {
      Read.PointKey point = reads.get(index).pointKey();
      if (point == null
          || (cf != null && cf != point.cf())
          || !Bytes.inRange(point.key(), snapshot.startKey(), snapshot.endKey())) {
        return null;
      }
      cf = point.cf();
      keys.add(point.key());
    }
    try {
      return cf == null ? null : new Prefetch(cf, keys, snapshot.multiGet(cf, keys));
    } catch (RutileException | IncompleteReadException e) {
      return null;
    }
  }

  /** Sends the responses so far without waiting for the rest. */
  void flush() {
    sink.flush();
  }

  void failAll(Throwable failure) {
    for (int index : pending) {
      fail(index, failure);
    }
    end();
  }

  private void end() {
    pending = NONE;
    sink.flush();
  }

  private void fail(int index, Throwable failure) {
    Read<R> read = reads.get(index);
    R response;
    try {
      switch (failure) {
        case RegionErrorException e -> response = read.regionError(e.error());
        case RutileException e -> response = read.errorResponse(e);
        default -> {
          sink.onFailure(index, failure);
          return;
        }
      }
    } catch (RuntimeException | Error e) {
      sink.onFailure(index, e);
      return;
    }
    sink.onResponse(index, response);
  }
}
