package io.rutile.cli.backup;

import io.rutile.backup.coordinator.BackupException;
import io.rutile.backup.coordinator.ClusterClient;
import io.rutile.backup.coordinator.GrpcClusterClient;
import io.rutile.backup.log.LogAdmin;
import io.rutile.backup.log.PdLogMetaStore;
import io.rutile.backup.log.RemoteLogCluster;
import io.rutile.backup.storage.StorageOpener;
import io.rutile.base.clock.Clock;
import io.rutile.base.tls.AllowedNames;
import io.rutile.base.tls.TlsFiles;
import io.rutile.cli.command.PdEndpoints;
import io.rutile.cli.pdctl.PdHttp;
import io.rutile.client.bulk.BulkClient;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.metapb.Store;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.tls.TlsIdentity;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The connections to a cluster, open for the duration of a command. */
final class Cluster implements AutoCloseable {
  /** The connection flags. */
  static final class Flags {
    @Option(
        names = {"-u", "--pd"},
        split = ",",
        defaultValue = "${env:RUTILE_PD:-127.0.0.1:2379}",
        paramLabel = "HOST:PORT,...",
        description = "PD endpoints (default: the variable RUTILE_PD, or 127.0.0.1:2379)")
    List<String> pd = List.of();

    @Option(names = "--ca", paramLabel = "FILE", description = "CA certificate for TLS")
    @Nullable Path ca;

    @Option(names = "--cert", paramLabel = "FILE", description = "Client certificate for TLS")
    @Nullable Path cert;

    @Option(
        names = "--key",
        paramLabel = "FILE",
        description = "Private key of the client certificate")
    @Nullable Path key;

    private @Nullable TlsFiles tls() {
      if (ca == null && cert == null && key == null) {
        return null;
      }
      if (ca == null || cert == null || key == null) {
        throw new BackupException("--ca, --cert and --key must be given together");
      }
      return new TlsFiles(ca, cert, key, AllowedNames.ANY);
    }
  }

  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final @Nullable TlsIdentity identity;
  private final ChannelPool channels;
  private final PdClient pd;
  private final PdHttp http;
  private final BulkClient stores;

  Cluster(Flags flags) {
    TlsFiles files = flags.tls();
    PdEndpoints.requireReachable(flags.pd);
    this.identity = files == null ? null : TlsIdentity.load(files);
    this.channels = new ChannelPool(ChannelOptions.of(identity));
    this.http = new PdHttp(String.join(",", flags.pd), files);
    try {
      this.pd = GrpcPdClient.connect(channels, flags.pd, Clock.system(), TIMEOUT);
    } catch (RuntimeException e) {
      http.close();
      channels.close();
      throw e;
    }
    this.stores = new BulkClient(channels, pd);
  }

  /** Returns the client that the backup and restore coordinators use. */
  ClusterClient client() {
    return new GrpcClusterClient(channels, pd, http::send);
  }

  PdClient pd() {
    return pd;
  }

  LogAdmin logAdmin() {
    return new LogAdmin(
        new PdLogMetaStore(pd),
        new RemoteLogCluster(pd, channels, APIVersion.V1, Clock.system()),
        StorageOpener.REAL);
  }

  PdHttp http() {
    return http;
  }

  BulkClient stores() {
    return stores;
  }

  List<Store> dataStores() {
    return stores.dataStores();
  }

  @Override
  public void close() {
    pd.close();
    http.close();
    channels.close();
    if (identity != null) {
      identity.close();
    }
  }
}
