package io.rutile.store.heal;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.file.AtomicFile;
import io.rutile.engine.api.FileIntegrity;
import io.rutile.proto.metapb.Region;
import io.rutile.store.region.RegionDirectory;
import io.rutile.store.region.RegionImage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Persists the corruption that the {@link Healer} has found, across restarts. It is a text file,
 * because an engine with a corrupt file may reject writes, and it exists only while there is
 * corruption. Each line names a corrupt file, a replica that differs from the majority
 * ("outvoted"), or an unreadable replica:
 *
 * <pre>
 * file NAME
 * outvoted REGION_ID PEER_ID
 * unreadable REGION_ID PEER_ID
 * </pre>
 *
 * <p>It holds no keys, so it needs no encryption. A line is ignored unless the store has the file,
 * the peer, or data left by a removed peer of the region, so a stale or garbled line does no harm.
 *
 * <p>Owned by: the healer.
 */
final class QuarantineFile {
  private static final Logger LOG = LoggerFactory.getLogger(QuarantineFile.class);
  private static final String NAME = "quarantine";
  private static final String FILE = "file ";
  private static final String OUTVOTED = "outvoted ";
  private static final String UNREADABLE = "unreadable ";

  private final Path path;
  private NavigableSet<String> stored = new TreeSet<>();
  private boolean failing;

  /**
   * The file's lines for each diverged or unreadable replica. They are kept after the peer is
   * removed, since its data may stay on the store.
   */
  private final Map<Corruption, Set<String>> replicaLines = new HashMap<>();

  QuarantineFile(Path directory) {
    this.path = directory.resolve(NAME);
  }

  /** Loads the file and returns whether it lists anything. A read error does not stop startup. */
  boolean load() {
    try {
      stored = new TreeSet<>(new String(Files.readAllBytes(path), US_ASCII).lines().toList());
    } catch (NoSuchFileException e) {
      return false;
    } catch (IOException e) {
      LOG.atError()
          .addKeyValue("path", path)
          .setCause(e)
          .log("failed to read the list of corrupt data; scrub the store to find it again");
    }
    return !stored.isEmpty();
  }

  boolean contains(FileIntegrity.DataFile file) {
    return stored.contains(FILE + file.name());
  }

  boolean containsDiverged(RegionImage replica) {
    return stored.contains(line(OUTVOTED, replica));
  }

  boolean containsUnreadable(RegionImage replica) {
    return stored.contains(line(UNREADABLE, replica));
  }

  /**
   * Returns the corruption recorded for a removed peer of this region, whose data is still on the
   * store. It stays in the file until the healer releases it.
   */
  List<Corruption> restoreForRemnant(Region remnant) {
    KeyRange range =
        new KeyRange(remnant.getStartKey().toByteArray(), remnant.getEndKey().toByteArray());
    List<Corruption> found = new ArrayList<>();
    for (String kind : List.of(OUTVOTED, UNREADABLE)) {
      String prefix = kind + remnant.getId() + " ";
      String line = stored.ceiling(prefix);
      if (line != null && line.startsWith(prefix)) {
        String cause = "the removed replica of region " + remnant.getId() + " was " + kind.strip();
        found.add(
            kind.equals(OUTVOTED)
                ? new Corruption.Diverged(range, cause)
                : new Corruption.Unreadable(range, cause));
        replicaLines.put(found.getLast(), new TreeSet<>(Set.of(line)));
      }
    }
    return found;
  }

  /**
   * Rewrites the file if the list has changed. If that fails, the repair continues and the next
   * call retries.
   */
  void save(List<Corruption> corruptions, RegionDirectory directory) {
    replicaLines.keySet().retainAll(corruptions);
    NavigableSet<String> lines = new TreeSet<>();
    for (Corruption corruption : corruptions) {
      lines.addAll(
          switch (corruption) {
            case Corruption.DataSst data -> List.of(FILE + data.file().name());
            case Corruption.MetadataSst metadata -> List.of(FILE + metadata.file().name());
            case Corruption.Diverged _ -> lines(OUTVOTED, corruption, directory);
            case Corruption.Unreadable _ -> lines(UNREADABLE, corruption, directory);
          });
    }
    if (lines.equals(stored)) {
      return;
    }
    try {
      if (lines.isEmpty()) {
        Files.deleteIfExists(path);
      } else {
        AtomicFile.replace(path, (String.join("\n", lines) + "\n").getBytes(US_ASCII));
      }
      stored = lines;
      failing = false;
    } catch (IOException e) {
      if (!failing) {
        LOG.atWarn()
            .addKeyValue("path", path)
            .setCause(e)
            .log("failed to save the list of corrupt data; scrub the store if it restarts");
      }
      failing = true;
    }
  }

  private Set<String> lines(String kind, Corruption corruption, RegionDirectory directory) {
    Set<String> lines = replicaLines.computeIfAbsent(corruption, _ -> new TreeSet<>());
    directory
        .overlapping(corruption.range().start(), corruption.range().end())
        .forEach(replica -> lines.add(line(kind, replica)));
    return lines;
  }

  private static String line(String kind, RegionImage replica) {
    return kind + replica.id() + " " + replica.self().getId();
  }
}
