package io.rutile.meta;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.rutile.raft.core.RaftNode;
import io.rutile.raft.core.ReadState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Pending linearizable reads. Those that arrive in one loop iteration share one ReadIndex request,
 * which is resent if it gets no response.
 *
 * <p>Owned by: the store's thread.
 */
final class ReadBarriers {
  private static final int RETRY_TICKS = 5;

  private static final class Question {
    private final List<CompletableFuture<Void>> waiting;
    private int ageTicks;
    private long index = -1;

    private Question(List<CompletableFuture<Void>> waiting) {
      this.waiting = waiting;
    }
  }

  private final RaftNode node;
  private final Map<Long, Question> questions = new HashMap<>();
  private List<CompletableFuture<Void>> fresh = new ArrayList<>();
  private long nextId;

  /**
   * @param firstId must be random, or a late reply to an earlier process could be mistaken for the
   *     reply to a new read
   */
  ReadBarriers(RaftNode node, long firstId) {
    this.nextId = firstId;
    this.node = node;
  }

  void add(CompletableFuture<Void> done) {
    fresh.add(done);
  }

  /** Sends one ReadIndex request for all new reads. */
  void ask() {
    if (!fresh.isEmpty()) {
      long id = nextId++;
      questions.put(id, new Question(fresh));
      fresh = new ArrayList<>();
      node.readIndex(context(id));
    }
  }

  private static ByteString context(long id) {
    return UnsafeByteOperations.unsafeWrap(MetaKv.number(id));
  }

  /** Also drops the reads that have timed out, which would pile up while there is no leader. */
  void tick() {
    questions.values().forEach(question -> question.waiting.removeIf(CompletableFuture::isDone));
    questions.values().removeIf(question -> question.waiting.isEmpty());
    for (Map.Entry<Long, Question> entry : questions.entrySet()) {
      Question question = entry.getValue();
      question.ageTicks++;
      if (question.index < 0 && question.ageTicks % RETRY_TICKS == 0) {
        node.readIndex(context(entry.getKey()));
      }
    }
  }

  void answered(ReadState state) {
    @Nullable Question question =
        questions.get(MetaKv.number(state.requestContext().toByteArray()));
    if (question != null) {
      question.index = state.index();
    }
  }

  /** Completes the reads whose read index has been applied. */
  void release(long applied) {
    questions
        .values()
        .removeIf(question -> {
          if (question.index < 0 || question.index > applied) {
            return false;
          }
          question.waiting.forEach(done -> done.complete(null));
          return true;
        });
  }

  void fail(MetaStoreException cause) {
    fresh.forEach(done -> done.completeExceptionally(cause));
    fresh.clear();
    questions
        .values()
        .forEach(question -> question.waiting.forEach(done -> done.completeExceptionally(cause)));
    questions.clear();
  }
}
