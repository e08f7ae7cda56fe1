package io.rutile.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.rutile.proto.cdcpb.ChangeDataEvent;
import io.rutile.proto.cdcpb.ChangeDataGrpc;
import io.rutile.proto.cdcpb.ChangeDataRequest;
import io.rutile.proto.cdcpb.Error;
import io.rutile.proto.cdcpb.Event;
import io.rutile.proto.cdcpb.Event.LogType;
import io.rutile.proto.cdcpb.Event.Row;
import io.rutile.proto.metapb.Region;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Subscribes to regions of one store as TiCDC does, and fails on what would be fatal to TiCDC: a
 * commit without its prewrite, or one at or below the resolved ts. Thread-safe.
 */
final class FeedReader implements StreamObserver<ChangeDataEvent>, AutoCloseable {
  /** Identifies a subscription. */
  record Key(long requestId, long regionId) {}

  private final CompletableFuture<Void> completed = new CompletableFuture<>();
  private final StreamObserver<ChangeDataRequest> requests;
  private final Map<Key, List<Row>> rows = new HashMap<>();
  private final Map<Key, Long> resolved = new HashMap<>();
  private final Map<Key, Error> errors = new HashMap<>();
  private final Map<Key, Set<String>> prewritesByFeed = new HashMap<>();
  private int duplicates;
  private @Nullable Throwable failure;

  FeedReader(ManagedChannel channel) {
    requests = ChangeDataGrpc.newStub(channel).eventFeedV2(this);
  }

  void subscribe(long requestId, Region region, long checkpointTs) {
    request(
        ChangeDataRequest.newBuilder()
            .setRequestId(requestId)
            .setRegionId(region.getId())
            .setRegionEpoch(region.getRegionEpoch())
            .setCheckpointTs(checkpointTs)
            .build());
  }

  void request(ChangeDataRequest request) {
    requests.onNext(request);
  }

  /** Sends no more requests; the result completes when the store ends the stream with OK. */
  CompletableFuture<Void> halfClose() {
    requests.onCompleted();
    return completed;
  }

  @Override
  public synchronized void onNext(ChangeDataEvent message) {
    try {
      message.getEventsList().forEach(this::onEvent);
      for (long region : message.getResolvedTs().getRegionsList()) {
        Key key = new Key(message.getResolvedTs().getRequestId(), region);
        assertThat(rowsOf(key)).extracting(Row::getType).contains(LogType.INITIALIZED);
        assertThat(errors).doesNotContainKey(key);
        assertThat(message.getResolvedTs().getTs()).isGreaterThan(resolvedTs(key));
        resolved.put(key, message.getResolvedTs().getTs());
      }
    } catch (AssertionError e) {
      failure = e;
    }
  }

  private void onEvent(Event event) {
    Key key = new Key(event.getRequestId(), event.getRegionId());
    assertThat(errors).as("event after an error").doesNotContainKey(key);
    if (event.getError().hasDuplicateRequest()) {
      duplicates++; // The earlier subscription continues.
      return;
    }
    if (event.hasError()) {
      errors.put(key, event.getError());
      return;
    }
    for (Row row : event.getEntries().getEntriesList()) {
      String txn = row.getKey().toStringUtf8() + "@" + row.getStartTs();
      Set<String> prewrites = prewritesByFeed.computeIfAbsent(key, any -> new HashSet<>());
      boolean initialized =
          rowsOf(key).stream().anyMatch(any -> any.getType() == LogType.INITIALIZED);
      switch (row.getType()) {
        case PREWRITE -> prewrites.add(txn);
        case COMMIT -> {
          if (initialized) {
            assertThat(prewrites).contains(txn);
          }
          assertThat(row.getCommitTs()).isGreaterThan(resolvedTs(key));
        }
        case COMMITTED -> assertThat(row.getCommitTs()).isGreaterThan(resolvedTs(key));
        case ROLLBACK, INITIALIZED -> {}
        case UNKNOWN, UNRECOGNIZED -> throw new AssertionError(row);
      }
      rowsOf(key).add(row);
    }
  }

  private List<Row> rowsOf(Key key) {
    return rows.computeIfAbsent(key, any -> new ArrayList<>());
  }

  private void check() {
    if (failure != null) {
      throw new AssertionError(failure);
    }
  }

  synchronized List<Row> rows(long requestId, long regionId) {
    check();
    return List.copyOf(rowsOf(new Key(requestId, regionId)));
  }

  synchronized long resolvedTs(Key key) {
    check();
    return resolved.getOrDefault(key, 0L);
  }

  synchronized @Nullable Error error(long requestId, long regionId) {
    check();
    return errors.get(new Key(requestId, regionId));
  }

  synchronized int duplicates() {
    return duplicates;
  }

  /** The values after replaying all commits up to a timestamp, in commit order. */
  synchronized Map<ByteString, ByteString> replay(Key key, long timestamp) {
    check();
    Map<String, Row> prewrites = new HashMap<>();
    List<Row> commits = new ArrayList<>();
    for (Row row : rowsOf(key)) {
      String txn = row.getKey().toStringUtf8() + "@" + row.getStartTs();
      if (row.getType() == LogType.PREWRITE) {
        prewrites.put(txn, row);
      } else if (row.getType() == LogType.COMMITTED) {
        commits.add(row);
      }
    }
    for (Row row : rowsOf(key)) {
      Row prewrite = prewrites.get(row.getKey().toStringUtf8() + "@" + row.getStartTs());
      if (row.getType() == LogType.COMMIT && prewrite != null) {
        commits.add(prewrite.toBuilder().setCommitTs(row.getCommitTs()).build());
      }
    }
    commits.removeIf(row -> row.getCommitTs() > timestamp);
    commits.sort((a, b) -> Long.compare(a.getCommitTs(), b.getCommitTs()));
    Map<ByteString, ByteString> values = new HashMap<>();
    for (Row row : commits) {
      ByteString before = values.getOrDefault(row.getKey(), ByteString.EMPTY);
      assertThat(row.getOldValue()).as("before %s", row).isEqualTo(before);
      if (row.getOpType() == Row.OpType.PUT) {
        values.put(row.getKey(), row.getValue());
      } else {
        values.remove(row.getKey());
      }
    }
    return values;
  }

  synchronized @Nullable Throwable failure() {
    return failure;
  }

  @Override
  public synchronized void onError(Throwable cause) {
    failure = cause;
  }

  @Override
  public void onCompleted() {
    completed.complete(null);
  }

  @Override
  public void close() {
    requests.onError(new IllegalStateException("done"));
  }
}
