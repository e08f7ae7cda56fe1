package io.rutile.cli.backup;

import io.rutile.backup.coordinator.ToolException;
import io.rutile.backup.log.LogAdmin;
import io.rutile.backup.log.PdTaskBoard;
import io.rutile.backup.log.RemoteLogCluster;
import io.rutile.backup.storage.StorageOpener;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.base.tls.AllowedNames;
import io.rutile.base.tls.TlsFiles;
import io.rutile.cli.pdctl.PdHttp;
import io.rutile.client.bulk.BulkClient;
import io.rutile.client.bulk.BulkException;
import io.rutile.client.kv.KeyMode;
import io.rutile.client.kv.TxnClient;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.metapb.StoreState;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.tls.TlsIdentity;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The cluster that a command works with, open as long as the command runs. */
final class Cluster implements io.rutile.backup.coordinator.Cluster, AutoCloseable {
  /** Flags that say where it is. */
  static final class Flags {
    @Option(
        names = {"-u", "--pd"},
        split = ",",
        defaultValue = "127.0.0.1:2379",
        paramLabel = "HOST:PORT,...",
        description = "members of the placement driver (default: ${DEFAULT-VALUE})")
    List<String> pd = List.of();

    @Option(names = "--ca", paramLabel = "FILE", description = "certificates to trust")
    @Nullable Path ca;

    @Option(names = "--cert", paramLabel = "FILE", description = "certificate to show")
    @Nullable Path cert;

    @Option(names = "--key", paramLabel = "FILE", description = "its private key")
    @Nullable Path key;

    private @Nullable TlsFiles tls() {
      if (ca == null && cert == null && key == null) {
        return null;
      }
      if (ca == null || cert == null || key == null) {
        throw new ToolException("--ca, --cert and --key are given together");
      }
      return new TlsFiles(ca, cert, key, AllowedNames.ANY);
    }
  }

  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private final @Nullable TlsIdentity identity;
  private final ChannelPool channels;
  private final PdClient pd;
  private final PdHttp pages;
  private final BulkClient stores;

  Cluster(Flags flags) {
    TlsFiles files = flags.tls();
    this.identity = files == null ? null : TlsIdentity.load(files);
    this.channels = new ChannelPool(ChannelOptions.of(identity));
    this.pages = new PdHttp(String.join(",", flags.pd), files);
    try {
      this.pd = GrpcPdClient.connect(channels, flags.pd, Clock.system(), PATIENCE);
    } catch (RuntimeException e) {
      pages.close();
      channels.close();
      throw e;
    }
    this.stores = new BulkClient(channels, pd);
  }

  @Override
  public PdClient pd() {
    return pd;
  }

  LogAdmin logAdmin() {
    return new LogAdmin(
        new PdTaskBoard(pd),
        new RemoteLogCluster(pd, channels, APIVersion.V1, Clock.system()),
        StorageOpener.REAL);
  }

  PdHttp pages() {
    return pages;
  }

  @Override
  public void postToPd(String path, Map<String, Object> json) {
    pages.post(path, json);
  }

  @Override
  public void deleteAtPd(String path) {
    pages.delete(path);
  }

  @Override
  public Bar progress(String phase, long total) {
    return new Bar(phase, total);
  }

  @Override
  public BulkClient stores() {
    return stores;
  }

  /** Stores that have data, but for those of TiFlash. */
  @Override
  public List<Store> members() {
    return PdClient.await(pd.getAllStores(true)).stream()
        .filter(store -> store.getState() != StoreState.Tombstone)
        .filter(store ->
            store.getLabelsList().stream()
                .noneMatch(
                    label -> label.getKey().equals("engine") && label.getValue().equals("tiflash")))
        .toList();
  }

  /** Of any store that answers: all have the same. */
  @Override
  public APIVersion apiVersion() {
    BulkException last = null;
    for (Store store : members()) {
      try {
        return stores.apiVersion(store.getId());
      } catch (BulkException e) {
        last = e;
      }
    }
    throw last == null ? new ToolException("the cluster has no store") : last;
  }

  /** For keys as stores know them. */
  @Override
  public TxnClient transactions(APIVersion version) {
    return new TxnClient(channels, pd, new KeyMode(version, Bytes.EMPTY, true), Clock.system());
  }

  @Override
  public void close() {
    pd.close();
    pages.close();
    channels.close();
    if (identity != null) {
      identity.close();
    }
  }
}
