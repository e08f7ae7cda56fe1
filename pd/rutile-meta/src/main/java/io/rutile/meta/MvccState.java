package io.rutile.meta;

import com.google.protobuf.ByteString;
import io.rutile.base.clock.Clock;
import io.rutile.proto.etcdserverpb.LeaseGrantRequest;
import io.rutile.proto.etcdserverpb.LeaseGrantResponse;
import io.rutile.proto.etcdserverpb.RangeRequest;
import io.rutile.proto.etcdserverpb.RangeResponse;
import io.rutile.proto.etcdserverpb.ResponseHeader;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.etcdserverpb.TxnResponse;
import io.rutile.proto.mvccpb.Event;
import io.rutile.proto.mvccpb.KeyValue;
import io.rutile.proto.pdmetapb.HistoryRecord;
import io.rutile.proto.pdmetapb.LeaseRecord;
import io.rutile.proto.pdmetapb.MetaSnapshot;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The multi-version key space and its leases. PD's state is small, so it is all in memory; the log
 * and snapshots make it durable.
 *
 * <p>Only the apply thread changes it, and a command's changes become visible together when it
 * publishes the new revision. A read picks a revision and ignores newer versions, so it needs no
 * lock. If that revision is compacted during the read, the read is retried, or fails as compacted
 * if the request named the revision.
 *
 * <p>Invariant: the same commands in the same order give the same state on every member. Only lease
 * deadlines read a clock, and they are not replicated.
 */
final class MvccState {
  /** The revision of an empty store. */
  static final long FIRST_REVISION = 1;

  private volatile ConcurrentSkipListMap<ByteString, KeyHistory> histories =
      new ConcurrentSkipListMap<>(KeyRanges.ORDER);
  private final LeaseTable leases;
  private volatile long revision = FIRST_REVISION;
  private volatile long compactRevision;
  private volatile Footprint footprint = Footprint.NONE;

  MvccState(Clock clock) {
    this.leases = new LeaseTable(clock);
  }

  long revision() {
    return revision;
  }

  long compactRevision() {
    return compactRevision;
  }

  LeaseTable leases() {
    return leases;
  }

  Footprint footprint() {
    return footprint.plus(Footprint.LEASE, leases.count());
  }

  /** The events that one command produced. */
  record Change(long revision, List<Event> events) {}

  /** Applies the transaction, and calls {@code onChange} if it wrote anything. */
  TxnResponse txn(TxnRequest request, Consumer<Change> onChange) {
    TxnRun run = new TxnRun(this, revision + 1);
    TxnResponse response = run.execute(request);
    boolean wrote = publish(run, onChange);
    run.requireCompleteResponse();
    return wrote ? response : response.toBuilder().setHeader(header(revision)).build();
  }

  private boolean publish(TxnRun run, Consumer<Change> onChange) {
    if (run.events().isEmpty()) {
      return false;
    }
    revision = run.revision();
    onChange.accept(new Change(revision, run.events()));
    return true;
  }

  static ResponseHeader header(long revision) {
    return ResponseHeader.newBuilder().setRevision(revision).build();
  }

  LeaseGrantResponse grant(LeaseGrantRequest request) {
    if (leases.exists(request.getID())) {
      throw new MetaStoreException(
          MetaStoreException.Kind.LEASE_EXISTS, "etcdserver: lease already exists");
    }
    leases.grant(request.getID(), request.getTTL());
    return LeaseGrantResponse.newBuilder()
        .setHeader(header(revision))
        .setID(request.getID())
        .setTTL(request.getTTL())
        .build();
  }

  void revoke(long leaseId, Consumer<Change> onChange) {
    if (!leases.exists(leaseId)) {
      throw leaseNotFound();
    }
    TxnRun run = new TxnRun(this, revision + 1);
    for (ByteString key : leases.keys(leaseId)) {
      run.delete(key, ByteString.EMPTY);
    }
    leases.remove(leaseId);
    publish(run, onChange);
  }

  static MetaStoreException leaseNotFound() {
    return new MetaStoreException(
        MetaStoreException.Kind.LEASE_NOT_FOUND, "etcdserver: requested lease not found");
  }

  void compact(long atRevision) {
    checkReadable(atRevision);
    if (atRevision == compactRevision) {
      throw compacted();
    }
    compactRevision = atRevision;
    Footprint remaining = Footprint.NONE;
    for (Map.Entry<ByteString, KeyHistory> entry : histories.entrySet()) {
      KeyHistory compactedHistory = entry.getValue().compact(atRevision);
      if (compactedHistory == null) {
        histories.remove(entry.getKey());
      } else if (compactedHistory != entry.getValue()) {
        histories.put(entry.getKey(), compactedHistory);
      }
      remaining =
          compactedHistory == null ? remaining : remaining.plus(compactedHistory.footprint());
    }
    footprint = remaining;
  }

  private void checkReadable(long atRevision) {
    if (atRevision > revision) {
      throw new MetaStoreException(
          MetaStoreException.Kind.FUTURE_REVISION,
          "etcdserver: mvcc: required revision is a future revision");
    }
    if (atRevision < compactRevision) {
      throw compacted();
    }
  }

  private static MetaStoreException compacted() {
    return new MetaStoreException(
        MetaStoreException.Kind.COMPACTED,
        "etcdserver: mvcc: required revision has been compacted");
  }

  /** Reads at the requested revision, or else the latest. Any thread. */
  RangeResponse range(RangeRequest request) {
    while (true) {
      long current = revision;
      long atRevision = request.getRevision() > 0 ? request.getRevision() : current;
      if (request.getRevision() > 0) {
        checkReadable(atRevision);
      }
      RangeResponse response = RangeReader.read(this, request, atRevision, current);
      if (atRevision >= compactRevision) {
        return response;
      }
    }
  }

  /** Returns the entry at revision {@code atRevision}, or null. */
  @Nullable KeyValue get(ByteString key, long atRevision) {
    KeyHistory history = histories.get(key);
    return history == null ? null : history.at(atRevision);
  }

  /** Visits the range's entries at revision {@code atRevision}, in key order. */
  void forEach(ByteString key, ByteString rangeEnd, long atRevision, Consumer<KeyValue> consumer) {
    for (KeyHistory history : historiesIn(key, rangeEnd)) {
      KeyValue pair = history.at(atRevision);
      if (pair != null) {
        consumer.accept(pair);
      }
    }
  }

  Collection<KeyHistory> historiesIn(ByteString key, ByteString rangeEnd) {
    if (KeyRanges.isSingleKey(rangeEnd)) {
      KeyHistory history = histories.get(key);
      return history == null ? List.of() : List.of(history);
    }
    return slice(key, rangeEnd).values();
  }

  private ConcurrentNavigableMap<ByteString, KeyHistory> slice(ByteString key, ByteString end) {
    if (KeyRanges.isUnbounded(end)) {
      return histories.tailMap(key, true);
    }
    if (KeyRanges.ORDER.compare(key, end) >= 0) {
      return histories.subMap(key, true, key, false);
    }
    return histories.subMap(key, true, end, false);
  }

  /**
   * Returns the version with its key replaced by the instance in {@code histories}, so that all
   * versions share one copy of the key. That instance outlives the key's first version.
   */
  KeyValue withStoredKey(KeyValue version) {
    ByteString stored = histories.ceilingKey(version.getKey());
    return stored != null && stored.equals(version.getKey())
        ? version.toBuilder().setKey(stored).build()
        : version;
  }

  /** Adds a version, which stays invisible until its revision is published. */
  void append(KeyValue version) {
    append(histories.get(version.getKey()), version);
  }

  void append(@Nullable KeyHistory before, KeyValue version) {
    KeyHistory after = before == null ? KeyHistory.of(version) : before.append(version);
    histories.put(version.getKey(), after);
    Footprint replaced = before == null ? Footprint.NONE : before.footprint();
    footprint = footprint.plus(after.footprint()).minus(replaced);
  }

  /**
   * Replays the range's changes from revision {@code from} to {@code to}, in order, until the
   * receiver returns false. Any thread.
   *
   * @return false if a revision that was still needed has been compacted
   */
  boolean replay(WatchSpec spec, long from, long to, Predicate<Change> receiver) {
    if (from < compactRevision) {
      return false;
    }
    List<KeyValue> versions = new ArrayList<>();
    historiesIn(spec.key(), spec.rangeEnd())
        .forEach(history -> versions.addAll(history.since(from)));
    if (from < compactRevision) {
      return false;
    }
    versions.removeIf(version -> version.getModRevision() > to);
    versions.sort(Comparator.comparingLong(KeyValue::getModRevision));
    int next = 0;
    while (next < versions.size()) {
      long atRevision = versions.get(next).getModRevision();
      List<Event> events = new ArrayList<>();
      while (next < versions.size() && versions.get(next).getModRevision() == atRevision) {
        KeyValue version = versions.get(next++);
        events.add(
            event(version, spec.previousValues() ? get(version.getKey(), atRevision - 1) : null));
      }
      if (spec.previousValues() && atRevision < compactRevision) {
        return false;
      }
      if (!receiver.test(new Change(atRevision, events))) {
        break;
      }
    }
    return true;
  }

  static Event event(KeyValue version, @Nullable KeyValue previous) {
    Event.Builder event =
        Event.newBuilder()
            .setType(KeyHistory.isDeletion(version) ? Event.EventType.DELETE : Event.EventType.PUT)
            .setKv(version);
    if (previous != null) {
      event.setPrevKv(previous);
    }
    return event.build();
  }

  /** Writes the state into a snapshot. Apply thread only. */
  void save(MetaSnapshot.Builder snapshot) {
    snapshot.setRevision(revision).setCompactRevision(compactRevision);
    histories.forEach((key, history) ->
        snapshot.addHistories(
            HistoryRecord.newBuilder().setKey(key).addAllVersions(history.all())));
    for (long id : leases.ids()) {
      snapshot.addLeases(
          LeaseRecord.newBuilder().setId(id).setTtlSeconds(leases.grantedTtlSeconds(id)));
    }
  }

  /** Replaces the state with a snapshot's. Apply thread only. */
  void restore(MetaSnapshot snapshot) {
    var replacement = new ConcurrentSkipListMap<ByteString, KeyHistory>(KeyRanges.ORDER);
    leases.clear();
    for (LeaseRecord lease : snapshot.getLeasesList()) {
      leases.grant(lease.getId(), lease.getTtlSeconds());
    }
    Footprint restored = Footprint.NONE;
    for (HistoryRecord record : snapshot.getHistoriesList()) {
      KeyHistory history = KeyHistory.of(record.getVersionsList());
      restored = restored.plus(history.footprint());
      replacement.put(record.getKey(), history);
      KeyValue newest = history.at(Long.MAX_VALUE);
      if (newest != null && newest.getLease() != 0) {
        leases.attach(record.getKey(), newest.getLease());
      }
    }
    footprint = restored;
    // Assign in this order, so that a concurrent read either finds its revision or sees that it is
    // compacted.
    compactRevision = snapshot.getCompactRevision();
    histories = replacement;
    revision = snapshot.getRevision();
  }
}
