package io.rutile.engine.memory;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.CorruptFile;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.FileIntegrity;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;

/**
 * The simulated corrupt files of a {@link MemoryKvEngine}. They survive restarts, but must then be
 * detected again. Dropping one deletes its whole range, so dropping it too early loses data.
 */
final class MemoryFaults implements FileIntegrity {
  private record Fault(CorruptFile file, KeyRange badBlock) {}

  private final Map<String, Fault> faults = new ConcurrentSkipListMap<>();
  private final Map<byte[], byte[]> badBlobs = new ConcurrentSkipListMap<>(Bytes.ORDER);
  private final Set<String> detected = ConcurrentHashMap.newKeySet();
  private final Set<String> recovered = ConcurrentHashMap.newKeySet();
  private final Consumer<CorruptFile> deleteRange;
  private volatile Runnable listener = () -> {};
  private int files;

  MemoryFaults(Consumer<CorruptFile> deleteRange) {
    this.deleteRange = deleteRange;
  }

  void inherit(MemoryFaults previous) {
    faults.putAll(previous.faults);
    faults.keySet().removeAll(previous.recovered);
    badBlobs.putAll(previous.badBlobs);
    files = previous.files;
  }

  void addFile(Cf cf, KeyRange range, KeyRange badBlock) {
    String name = (100_000 + files++) + ".sst";
    faults.put(name, new Fault(new CorruptFile(name, cf, range, "bad block in " + name), badBlock));
  }

  void addBlob(byte[] key, byte[] value) {
    badBlobs.put(key, value);
  }

  /** Turns the faults into transient read errors that have now cleared. */
  void recover() {
    recovered.addAll(faults.keySet());
    badBlobs.clear();
  }

  /**
   * Forgets the corrupt blobs whose keys have been deleted. A blob is identified by its key and
   * value.
   */
  void onChange(MemoryState state) {
    if (!badBlobs.isEmpty()) {
      badBlobs.keySet().removeIf(key -> state.tree(Cf.DEFAULT).get(key) == null);
    }
  }

  /** Throws if the entry being read is corrupt. */
  void onRead(Cf cf, byte[] key, byte[] value) {
    if (faults.isEmpty() && badBlobs.isEmpty()) {
      return;
    }
    for (Fault fault : faults.values()) {
      KeyRange block = fault.badBlock();
      if (fault.file().cf() == cf && Bytes.inRange(key, block.start(), block.end())) {
        verify(fault.file().name());
        throw new EngineException(
            EngineException.Kind.CORRUPTION,
            fault.file().reason(),
            new IOException("bad block"),
            fault.file().name());
      }
    }
    if (cf == Cf.DEFAULT && Arrays.equals(badBlobs.get(key), value)) {
      throw new EngineException(EngineException.Kind.CORRUPTION, "Blob CRC mismatch");
    }
  }

  @Override
  public void setSuspectListener(Runnable newListener) {
    listener = newListener;
  }

  @Override
  public List<DataFile> files() {
    return faults.keySet().stream().map(name -> new DataFile(name, 1 << 20)).toList();
  }

  @Override
  public void verify(String name) {
    if (faults.containsKey(name) && detected.add(name)) {
      listener.run();
    }
  }

  @Override
  public boolean recheck(CorruptFile file) {
    return recovered.remove(file.name()) && faults.remove(file.name()) != null;
  }

  @Override
  public List<CorruptFile> verifySuspects() {
    return faults.values().stream()
        .map(Fault::file)
        .filter(file -> detected.contains(file.name()))
        .toList();
  }

  @Override
  public boolean takeBlobCorruptionFlag() {
    return false;
  }

  @Override
  public DropResult drop(CorruptFile file) {
    if (faults.remove(file.name()) != null) {
      deleteRange.accept(file);
    }
    return DropResult.DONE;
  }
}
