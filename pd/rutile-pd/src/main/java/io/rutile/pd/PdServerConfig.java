package io.rutile.pd;

import io.rutile.base.tls.TlsFiles;
import io.rutile.meta.MemberIds;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.config.PdFile;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The startup configuration of a PD member. URLs have the form {@code http://host:port}. Port 0
 * picks a free port, which then also replaces a 0 in the advertised URL.
 *
 * @param name the member's name, unique in the cluster
 * @param dataDir a directory that only this process uses
 * @param clientUrl the listen URL for gRPC, HTTP and the etcd facade
 * @param advertiseClientUrl the advertised client URL, or empty to use {@code clientUrl}
 * @param peerUrl the listen URL for Raft messages
 * @param advertisePeerUrl the advertised peer URL, or empty to use {@code peerUrl}
 * @param initialCluster the initial members as {@code name=peerUrl}, or empty for this member alone
 * @param clusterToken a token that distinguishes clusters with the same initial members
 * @param join client URLs of an existing cluster to join; empty to create one or to restart
 * @param mayCreateCluster whether a member with no data and no cluster to join may create one
 * @param forceNewCluster whether to continue alone, because all other members are permanently lost
 * @param tls certificates for clients and members; empty for plaintext
 * @param quotaBytes the quota for the live keys and values that clients write, or 0 to limit them
 *     only by the heap size
 * @param config the initial cluster settings, some of which can change at runtime
 */
public record PdServerConfig(
    String name,
    Path dataDir,
    String clientUrl,
    String advertiseClientUrl,
    String peerUrl,
    String advertisePeerUrl,
    List<String> initialCluster,
    String clusterToken,
    List<String> join,
    boolean mayCreateCluster,
    boolean forceNewCluster,
    Optional<TlsFiles> tls,
    long quotaBytes,
    PdConfig config) {
  public PdServerConfig {
    initialCluster = List.copyOf(initialCluster);
    join = List.copyOf(join);
  }

  /** A single-member cluster on {@code host}; port 0 picks a free one. */
  public static PdServerConfig single(String name, Path dataDir, String host, int clientPort) {
    String client = "http://" + host + ":" + clientPort;
    return new PdServerConfig(
        name,
        dataDir,
        client,
        "",
        "http://" + host + ":0",
        "",
        List.of(),
        MemberIds.DEFAULT_TOKEN,
        List.of(),
        true,
        false,
        Optional.empty(),
        0,
        PdConfig.DEFAULT);
  }

  /** Returns the configuration for one of a cluster's initial members. */
  public static PdServerConfig initialMember(
      String name, Path dataDir, String clientUrl, String peerUrl, List<String> initialCluster) {
    return new PdServerConfig(
        name,
        dataDir,
        clientUrl,
        "",
        peerUrl,
        "",
        initialCluster,
        MemberIds.DEFAULT_TOKEN,
        List.of(),
        true,
        false,
        Optional.empty(),
        0,
        PdConfig.DEFAULT);
  }

  /** Converts a complete configuration file. */
  public static PdServerConfig of(PdFile file) {
    return new PdServerConfig(
        Objects.requireNonNull(file.name()),
        Path.of(Objects.requireNonNull(file.dataDir())),
        file.clientUrls(),
        file.advertiseClientUrls(),
        file.peerUrls(),
        file.advertisePeerUrls(),
        splitList(file.initialCluster()),
        file.initialClusterToken(),
        splitList(file.join()),
        file.initialClusterState().equals("new"),
        file.forceNewCluster(),
        file.security().tls(),
        file.quotaBytes(),
        file.pdConfig());
  }

  private static List<String> splitList(String list) {
    return list.isEmpty() ? List.of() : List.of(list.split(","));
  }

  public PdServerConfig withAdvertisedClientUrl(String url) {
    return new PdServerConfig(
        name,
        dataDir,
        clientUrl,
        url,
        peerUrl,
        advertisePeerUrl,
        initialCluster,
        clusterToken,
        join,
        mayCreateCluster,
        forceNewCluster,
        tls,
        quotaBytes,
        config);
  }
}
