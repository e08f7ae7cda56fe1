package io.rutile.cli.tikvctl;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.client.debug.DebugClient;
import io.rutile.proto.kvrpcpb.MvccInfo;
import io.rutile.proto.metapb.Region;
import io.rutile.server.config.Machine;
import io.rutile.server.config.TikvConfig;
import io.rutile.store.region.DataKeys;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/** {@code diff}: compares the MVCC data of two replicas of a region. */
@Command(
    name = "diff",
    mixinStandardHelpOptions = true,
    description =
        "Prints the keys of a region whose MVCC data differs between two stores. Does"
            + " not support RawKV data.")
final class DiffCommand implements Callable<Integer> {
  private static final int PAGE_KEYS = 256;

  @ParentCommand TikvCtlCommand ctl;

  @Option(
      names = {"-r", "--region"},
      required = true,
      paramLabel = "ID",
      description = "Region ID")
  long id;

  @ArgGroup(multiplicity = "1")
  OtherStore other = new OtherStore();

  /** The store to compare with. */
  static final class OtherStore {
    @Option(
        names = "--to-host",
        paramLabel = "HOST:PORT",
        description = "Address of the running store to compare with")
    @Nullable String host;

    @Option(
        names = "--to-data-dir",
        paramLabel = "DIR",
        description = "Data directory of the stopped store to compare with")
    @Nullable String dataDir;
  }

  private int differenceCount;

  @Override
  public Integer call() {
    ctl.withAnyStore(thisStore -> {
      String host = other.host;
      if (host == null) {
        Map<String, String> items = Map.of("storage.data-dir", String.valueOf(other.dataDir));
        try (LocalStore otherStore =
            LocalStore.open(TikvConfig.load(null, items, Machine.current()))) {
          compare(thisStore, otherStore);
        }
      } else {
        ctl.withChannels(channels -> {
          compare(thisStore, new RemoteStore(new DebugClient(channels, host)));
          return 0;
        });
      }
    });
    ctl.print(differenceCount == 0 ? "no difference" : differenceCount + " keys differ");
    return differenceCount == 0 ? 0 : 1;
  }

  private void compare(StoreView thisStore, StoreView otherStore) {
    Region region = thisStore.meta(id);
    KeyCursor leftKeys = new KeyCursor(thisStore, region);
    KeyCursor rightKeys = new KeyCursor(otherStore, region);
    while (leftKeys.peek() != null || rightKeys.peek() != null) {
      Entry left = leftKeys.peek();
      Entry right = rightKeys.peek();
      int cmp = left == null ? 1 : right == null ? -1 : Bytes.compare(left.key(), right.key());
      if (cmp == 0 && left != null && right != null && !left.info().equals(right.info())) {
        report(left.key(), "differs");
      } else if (cmp < 0 && left != null) {
        report(left.key(), "only in this store");
      } else if (cmp > 0 && right != null) {
        report(right.key(), "only in the other store");
      }
      if (cmp <= 0) {
        leftKeys.next();
      }
      if (cmp >= 0) {
        rightKeys.next();
      }
    }
  }

  private void report(byte[] key, String description) {
    differenceCount++;
    ctl.print("key: " + KeyText.escape(key) + " " + description);
  }

  private record Entry(byte[] key, MvccInfo info) {}

  /** A paging cursor over a region's keys in one store. */
  private static final class KeyCursor {
    private final StoreView store;
    private final byte[] end;
    private final ArrayDeque<Entry> page = new ArrayDeque<>();
    private byte[] from;
    private boolean exhausted;

    KeyCursor(StoreView store, Region region) {
      this.store = store;
      this.from = DataKeys.of(region.getStartKey().toByteArray());
      // A running store accepts only data keys as bounds, and the end of the data range is not one.
      this.end =
          region.getEndKey().isEmpty()
              ? Bytes.EMPTY
              : DataKeys.of(region.getEndKey().toByteArray());
    }

    @Nullable Entry peek() {
      if (page.isEmpty() && !exhausted) {
        store.scan(from, end, PAGE_KEYS, (key, info) -> page.add(new Entry(key, info)));
        exhausted = page.size() < PAGE_KEYS;
        if (!page.isEmpty()) {
          from = Bytes.next(KeyCodec.appendTimestamp(page.getLast().key(), 0));
        }
      }
      return page.peek();
    }

    void next() {
      page.remove();
    }
  }
}
