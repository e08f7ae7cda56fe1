package io.rutile.verify.check;

import io.rutile.verify.check.TextModel.Answer;
import io.rutile.verify.check.TextModel.Call;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A model of string registers with read, write, append and swap. A missing key reads as empty. */
final class TextModel implements SequentialModel<String, Call, Answer> {
  enum Kind {
    READ,
    WRITE,
    APPEND,
    /** Returns whether it swapped, but not the previous value. */
    SWAP
  }

  /**
   * @param expected the expected value, for a swap
   */
  record Call(Kind kind, String key, String text, String expected) {}

  /**
   * @param text the value read
   * @param swapped whether a swap succeeded
   */
  record Answer(String text, boolean swapped) {
    static final Answer DONE = new Answer("", true);
  }

  @Override
  public String initial() {
    return "";
  }

  @Override
  public Optional<String> step(String state, Call call, Answer answer, boolean open) {
    return switch (call.kind()) {
      case READ -> open || state.equals(answer.text()) ? Optional.of(state) : Optional.empty();
      case WRITE -> Optional.of(call.text());
      case APPEND -> Optional.of(state + call.text());
      case SWAP -> {
        boolean hit = state.equals(call.expected());
        yield open || hit == answer.swapped()
            ? Optional.of(hit ? call.text() : state)
            : Optional.empty();
      }
    };
  }

  @Override
  public List<List<Operation<Call, Answer>>> partition(List<Operation<Call, Answer>> history) {
    Map<String, List<Operation<Call, Answer>>> byKey = new LinkedHashMap<>();
    history.forEach(operation ->
        byKey.computeIfAbsent(operation.input().key(), key -> new ArrayList<>()).add(operation));
    return List.copyOf(byKey.values());
  }
}
