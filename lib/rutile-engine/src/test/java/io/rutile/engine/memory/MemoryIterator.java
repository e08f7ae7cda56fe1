package io.rutile.engine.memory;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.collect.SortedTree;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineIterator;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A cursor over one immutable tree. Owned by one thread. */
final class MemoryIterator implements EngineIterator {
  private final SortedTree<byte[]> tree;
  private final byte[] lower;
  private final byte[] upper;
  private final BooleanSupplier ownerClosed;
  private final BiConsumer<byte[], byte[]> onEntry;
  private SortedTree.@Nullable Node<byte[]> position;
  private boolean closed;

  MemoryIterator(SortedTree<byte[]> tree, byte[] lower, byte[] upper, BooleanSupplier ownerClosed) {
    this(tree, lower, upper, ownerClosed, (_, _) -> {});
  }

  /**
   * @param onEntry called for each entry that the cursor moves to; may throw
   */
  MemoryIterator(
      SortedTree<byte[]> tree,
      byte[] lower,
      byte[] upper,
      BooleanSupplier ownerClosed,
      BiConsumer<byte[], byte[]> onEntry) {
    this.onEntry = onEntry;
    this.tree = tree;
    this.lower = lower;
    this.upper = upper;
    this.ownerClosed = ownerClosed;
  }

  @Override
  public boolean valid() {
    requireOpen();
    return position != null;
  }

  @Override
  public boolean seek(byte[] key) {
    requireOpen();
    return moveTo(tree.ceilingEntry(Bytes.compare(key, lower) < 0 ? lower : key));
  }

  @Override
  public boolean seekForPrev(byte[] key) {
    requireOpen();
    return moveTo(
        upper.length > 0 && Bytes.compare(key, upper) >= 0
            ? tree.lowerEntry(upper)
            : tree.floorEntry(key));
  }

  @Override
  public boolean seekToFirst() {
    requireOpen();
    return moveTo(tree.ceilingEntry(lower));
  }

  @Override
  public boolean seekToLast() {
    requireOpen();
    return moveTo(upper.length == 0 ? tree.last() : tree.lowerEntry(upper));
  }

  @Override
  public boolean next() {
    return moveTo(tree.higherEntry(current().key));
  }

  @Override
  public boolean prev() {
    return moveTo(tree.lowerEntry(current().key));
  }

  @Override
  public byte[] key() {
    return current().key.clone();
  }

  @Override
  public byte[] value() {
    return current().value.clone();
  }

  @Override
  public void close() {
    closed = true;
    position = null;
  }

  private boolean moveTo(SortedTree.@Nullable Node<byte[]> node) {
    position = node != null && Bytes.inRange(node.key, lower, upper) ? node : null;
    if (position != null) {
      onEntry.accept(position.key, position.value);
    }
    return position != null;
  }

  private SortedTree.Node<byte[]> current() {
    requireOpen();
    if (position == null) {
      throw new EngineException(
          EngineException.Kind.INVALID_ARGUMENT, "the cursor is not on an entry");
    }
    return position;
  }

  private void requireOpen() {
    if (closed || ownerClosed.getAsBoolean()) {
      throw new EngineException(EngineException.Kind.CLOSED, "the cursor is closed");
    }
  }
}
