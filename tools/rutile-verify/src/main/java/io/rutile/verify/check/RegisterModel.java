package io.rutile.verify.check;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A model of RawKV as a map of registers with read, write, delete and compare-and-swap. Values are
 * strings; an absent key is {@link Optional#empty()}.
 */
public final class RegisterModel
    implements SequentialModel<Optional<String>, RegisterModel.Call, RegisterModel.Response> {
  /** A call on one key. */
  public sealed interface Call {
    String key();

    record Get(String key) implements Call {}

    record Put(String key, String value) implements Call {}

    record Delete(String key) implements Call {}

    /** Writes {@code value} when the current value is {@code expected}. */
    record CompareAndSwap(String key, Optional<String> expected, String value) implements Call {}
  }

  /**
   * The response to a call.
   *
   * @param value the value that a get or a compare-and-swap read
   * @param swapped whether a compare-and-swap wrote
   */
  public record Response(Optional<String> value, boolean swapped) {
    public static final Response DONE = new Response(Optional.empty(), false);

    public static Response read(Optional<String> value) {
      return new Response(value, false);
    }

    public static Response swap(boolean swapped, Optional<String> found) {
      return new Response(found, swapped);
    }
  }

  @Override
  public Optional<String> initial() {
    return Optional.empty();
  }

  @Override
  public Optional<Optional<String>> step(
      Optional<String> state, Call call, Response response, boolean open) {
    return switch (call) {
      case Call.Get get ->
          open || response.value().equals(state) ? Optional.of(state) : Optional.empty();
      case Call.Put put -> Optional.of(Optional.of(put.value()));
      case Call.Delete delete -> Optional.of(Optional.empty());
      case Call.CompareAndSwap swap -> stepSwap(state, swap, response, open);
    };
  }

  private static Optional<Optional<String>> stepSwap(
      Optional<String> state, Call.CompareAndSwap swap, Response response, boolean open) {
    boolean matches = swap.expected().equals(state);
    if (!open && (response.swapped() != matches || !response.value().equals(state))) {
      return Optional.empty();
    }
    return Optional.of(matches ? Optional.of(swap.value()) : state);
  }

  @Override
  public List<List<Operation<Call, Response>>> partition(List<Operation<Call, Response>> history) {
    Map<String, List<Operation<Call, Response>>> byKey = new TreeMap<>();
    for (Operation<Call, Response> operation : history) {
      byKey.computeIfAbsent(operation.input().key(), key -> new ArrayList<>()).add(operation);
    }
    return List.copyOf(byKey.values());
  }
}
