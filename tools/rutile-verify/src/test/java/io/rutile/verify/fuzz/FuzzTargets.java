package io.rutile.verify.fuzz;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The registry of fuzz targets. They are created on demand, since some start servers. */
final class FuzzTargets {
  private static final Map<String, Function<Path, FuzzTarget>> ALL = new LinkedHashMap<>();

  static {
    ALL.put("memcomparable", directory -> new MemComparableTarget());
    ALL.put("lock", directory -> new LockTarget());
    ALL.put("write", directory -> new WriteTarget());
    ALL.put("raw-value", directory -> new RawValueTarget());
    ALL.put("units", directory -> new UnitsTarget());
    ALL.put("config", directory -> new ConfigTarget());
    ALL.put("raft-log", RaftLogTarget::new);
    ALL.put("raft-frames", directory -> new RaftFramesTarget());
    ALL.put("region-state", directory -> new RegionStateTarget());
    ALL.put("snapshot", SnapshotTarget::new);
    ALL.put("pd-state", PdStateTarget::new);
    ALL.put("pd-tso", TsoWindowTarget::new);
    ALL.put("etcd", EtcdTarget::new);
    ALL.put("http", directory -> new HttpTarget());
    ALL.put("batch-commands", BatchCommandsTarget::new);
  }

  private FuzzTargets() {}

  static Set<String> names() {
    return ALL.keySet();
  }

  /**
   * @param directory the parent of the target's own directory, if it needs files
   */
  static FuzzTarget named(String name, Path directory) {
    @Nullable Function<Path, FuzzTarget> factory = ALL.get(name);
    if (factory == null) {
      throw new IllegalArgumentException("no fuzz target \"" + name + "\"");
    }
    return factory.apply(directory.resolve(name));
  }
}
