package io.rutile.store.crash;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.RaftLog;
import io.rutile.engine.api.SstWriter;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.region.observe.ImportedFiles;
import io.rutile.store.region.DataKeys;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A store's storage, with crash points around it, and the SSTs uploaded to it. */
final class Machine implements SimCluster.Upper, ImportedFiles {
  private final int store;
  private final CrashPoints points;
  private final Path scratch;
  private final Map<ByteString, String> uploads = new HashMap<>();

  Machine(int store, CrashPoints points, Path directory) {
    this.store = store;
    this.points = points;
    this.scratch = directory.resolve("import-" + store + ".sst");
  }

  /** Uploads an SST that sets the first key of its range to {@code value} in every CF. */
  void upload(SSTMeta file, String value) {
    uploads.put(file.getUuid(), value);
  }

  @Override
  public KvEngine around(KvEngine engine) {
    return points.around(store, KvEngine.class, engine);
  }

  @Override
  public RaftLog around(RaftLog log) {
    return points.around(store, RaftLog.class, log);
  }

  @Override
  public ImportedFiles imports() {
    return this;
  }

  @Override
  public boolean ingest(KvEngine engine, List<SSTMeta> files) {
    if (!files.stream().allMatch(file -> uploads.containsKey(file.getUuid()))) {
      return false;
    }
    for (SSTMeta file : files) {
      for (Cf cf : Cf.data()) {
        try (SstWriter writer = engine.newSstWriter(cf, scratch)) {
          writer.put(
              DataKeys.of(file.getRange().getStart().toByteArray()),
              uploads.get(file.getUuid()).getBytes(UTF_8));
          writer.finish();
        }
        engine.ingest(cf, List.of(scratch), true);
      }
    }
    return true;
  }

  @Override
  public void release(List<SSTMeta> files) {
    for (SSTMeta file : files) {
      points.write(store, "ImportedFiles.release", () -> uploads.remove(file.getUuid()));
    }
  }
}
