package io.rutile.pd;

import io.rutile.base.clock.Clock;
import io.rutile.meta.MetaStoreException;
import io.rutile.pd.member.MemberFiles;
import io.rutile.pd.restore.Rebuild;
import io.rutile.pd.restore.StoreCopies;
import io.rutile.pd.takeover.TakeOver;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.tls.TlsIdentity;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Prepares the first start of a PD member that takes over an existing cluster, by importing that
 * cluster's metadata. Stateless; all methods block.
 */
public final class PdImport {
  private static final Duration STORE_TIMEOUT = Duration.ofSeconds(15);

  private PdImport() {}

  /**
   * Takes a cluster over from TiKV's PD; see {@link TakeOver}.
   *
   * @param oldUrls the client URLs of the old PD
   */
  public static void takeOver(PdServerConfig config, List<String> oldUrls) {
    Path directory = prepare(config);
    String url =
        config.advertiseClientUrl().isEmpty() ? config.clientUrl() : config.advertiseClientUrl();
    try (TlsIdentity tls = config.tls().map(TlsIdentity::load).orElse(null)) {
      TakeOver.run(
          directory, ChannelOptions.of(tls), oldUrls, url, config.quotaBytes(), Clock.system());
    }
  }

  /**
   * Replaces a PD whose data is lost; see {@link Rebuild}.
   *
   * @param stores the status address of at least one store
   */
  public static void rebuild(PdServerConfig config, List<String> stores) {
    if (config.initialCluster().size() > 1 || !config.join().isEmpty()) {
      throw new MetaStoreException(
          MetaStoreException.Kind.MEMBER,
          "cannot rebuild PD with other members: start this one alone, then add them with --join");
    }
    Path directory = prepare(config);
    try (TlsIdentity tls = config.tls().map(TlsIdentity::load).orElse(null)) {
      Rebuild.run(directory, stores, new StoreCopies(tls, STORE_TIMEOUT), Clock.system());
    }
  }

  private static Path prepare(PdServerConfig config) {
    Path directory = MemberFiles.memberDirectory(config.dataDir());
    MemberFiles.create(directory);
    MemberFiles.requireComplete(directory);
    return directory;
  }
}
