package io.rutile.pd;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Randoms;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.metric.Histogram;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.base.thread.Fatal;
import io.rutile.engine.raftlog.RaftLogConfig;
import io.rutile.engine.raftlog.SegmentRaftLog;
import io.rutile.meta.MemberIds;
import io.rutile.meta.MetaKv;
import io.rutile.meta.MetaStoreException;
import io.rutile.meta.MetaStoreOptions;
import io.rutile.meta.PeerTransport;
import io.rutile.meta.RaftMetaStore;
import io.rutile.meta.peer.GrpcPeerTransport;
import io.rutile.meta.peer.JoinClient;
import io.rutile.meta.peer.MemberCalls;
import io.rutile.meta.peer.MemberIdentity;
import io.rutile.meta.peer.PeerProbes;
import io.rutile.meta.peer.PeerService;
import io.rutile.pd.member.DuplicateClusterGuard;
import io.rutile.pd.member.EtcdLayout;
import io.rutile.pd.member.ForcedStart;
import io.rutile.pd.member.KnownMembers;
import io.rutile.pd.member.MemberFiles;
import io.rutile.pd.member.MemberRebuild;
import io.rutile.pd.member.MemberSetup;
import io.rutile.pd.meta.MetaPaths;
import io.rutile.pd.takeover.ImportedData;
import io.rutile.rpc.channel.ChannelOptions;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * A member's running replica of PD's metadata store.
 *
 * @param transport the Raft transport, which is closed with the store
 */
record MemberStore(
    MemberSetup setup,
    MemberIdentity identity,
    GrpcPeerTransport transport,
    RaftMetaStore store,
    DuplicateClusterGuard clusterGuard) {
  private static final long TICK_MILLIS = 100;
  private static final int ELECTION_TICKS = 20;
  private static final long SNAPSHOT_ENTRIES = 10_000;
  private static final RaftLogConfig LOG_CONFIG = new RaftLogConfig(4 << 20, 64 << 20, true, 0);

  PeerService peerService() {
    return new PeerService(
        store,
        identity,
        transport,
        sender -> clusterGuard.onListedByOtherCluster(store, identity.clusterId(), sender));
  }

  /**
   * Bootstraps, joins or reopens the replica, and {@linkplain MemberRebuild rebuilds} a corrupt
   * one.
   *
   * @param peerUrl where the other members reach this one
   */
  record Opener(
      PdServerConfig config,
      String peerUrl,
      ChannelOptions channels,
      Clock clock,
      MetricRegistry metrics,
      Fatal fatal) {
    MemberStore open() {
      try {
        return openFiles();
      } catch (CorruptionException e) {
        // With --force-new-cluster, there is no other replica to rebuild from.
        if (config.forceNewCluster() || !MemberFiles.areCorrupt(directory(), e)) {
          throw e;
        }
        List<String> seeds = Stream.concat(config.join().stream(), otherInitialPeerUrls()).toList();
        var self = new MemberRebuild.MemberConfig(directory(), config.name(), peerUrl, seeds);
        try (ProbePort _ = new ProbePort(URI.create(config.clientUrl()))) {
          new MemberRebuild(self, e, channels, clock).run();
        }
        return openFiles();
      }
    }

    private Path directory() {
      return MemberFiles.memberDirectory(config.dataDir());
    }

    private Stream<String> otherInitialPeerUrls() {
      return config.initialCluster().size() < 2
          ? Stream.empty()
          : MemberIds.parse(config.initialCluster()).stream()
              .filter(initialMember -> !initialMember.getName().equals(config.name()))
              .flatMap(initialMember -> initialMember.getPeerUrlsList().stream());
    }

    private MemberStore openFiles() {
      MemberFiles.requireComplete(directory());
      boolean createsCluster = config.join().isEmpty() && MemberFiles.isNew(directory());
      boolean isFreshCluster = createsCluster && !new ImportedData(directory()).exists();
      if (isFreshCluster) {
        EtcdLayout.requireNoLog(config.dataDir());
      }
      if (createsCluster) {
        requireFirstStart();
      }
      ForcedStart forced = new ForcedStart(directory(), config.forceNewCluster());
      forced.check();
      MemberSetup setup =
          MemberSetup.loadOrCreate(
              directory(),
              new MemberSetup.Flags(
                  config.name(), peerUrl, config.initialCluster(), config.clusterToken()),
              !config.join().isEmpty(),
              config.mayCreateCluster(),
              () ->
                  JoinClient.join(clock, channels, config.join(), config.name(), List.of(peerUrl)));
      DuplicateClusterGuard clusterGuard =
          new DuplicateClusterGuard(directory(), setup.memberId(), isFreshCluster, clock);
      clusterGuard.requireNoMarker();
      SegmentRaftLog log = SegmentRaftLog.open(MemberFiles.raftLog(directory()), LOG_CONFIG);
      MemberIdentity identity = new MemberIdentity(setup.groupId(), setup.memberId());
      GrpcPeerTransport transport = new GrpcPeerTransport(identity, channels, probes());
      try {
        forced.run(options(setup, log, transport, clusterGuard));
        RaftMetaStore store =
            new RaftMetaStore(
                options(setup, log, new KnownMembers(directory(), transport), clusterGuard),
                setup.bootstrap());
        identity.attachClusterId(() -> clusterId(store));
        transport.attach(store);
        MemberRebuild.onStarted(directory());
        return new MemberStore(setup, identity, transport, store, clusterGuard);
      } catch (RuntimeException e) {
        transport.close();
        log.close();
        throw e;
      }
    }

    /**
     * Rejects an initial member that has lost its data, before it writes any file. If no other
     * initial member responds yet, this check passes, and {@link io.rutile.meta.peer.PeerAdmission}
     * stops such a member later.
     */
    private void requireFirstStart() {
      if (config.initialCluster().size() < 2) {
        return;
      }
      try (MemberCalls calls = new MemberCalls(channels)) {
        if (otherInitialPeerUrls()
            .flatMap(url -> calls.probe(url).stream())
            .flatMap(list -> list.getMembersList().stream())
            .anyMatch(member ->
                member.getName().equals(config.name()) && member.getClientURLsCount() > 0)) {
          throw MetaStoreException.dataLost(directory());
        }
      }
    }

    private static long clusterId(RaftMetaStore store) {
      byte[] stored = new MetaKv(store).get(MetaPaths.CLUSTER_ID);
      return stored == null ? 0 : MetaKv.number(stored);
    }

    private MetaStoreOptions options(
        MemberSetup setup,
        SegmentRaftLog log,
        PeerTransport transport,
        DuplicateClusterGuard clusterGuard) {
      Histogram fsyncDurations =
          metrics.histogram(
              "etcd_disk_wal_fsync_duration_seconds",
              "The latency distributions of fsync called by WAL.",
              Histogram.exponentialBuckets(0.001, 2, 14));
      return new MetaStoreOptions(
          setup.memberId(),
          directory(),
          log,
          transport,
          clock,
          TICK_MILLIS,
          ELECTION_TICKS,
          SNAPSHOT_ENTRIES,
          Randoms.system().create("pd-election"),
          fsyncDurations.labels()::observeNanos,
          failure -> {
            clusterGuard.onStopped();
            fatal.stop("PD member " + config.name() + " has stopped serving", failure);
          });
    }

    /** Measures the round-trip time to the other members, under etcd's metric name. */
    private PeerProbes probes() {
      Histogram roundTripTimes =
          metrics.histogram(
              "etcd_network_peer_round_trip_time_seconds",
              "Round-Trip-Time histogram between peers",
              Histogram.exponentialBuckets(0.0001, 2, 16),
              "To");
      return new PeerProbes(
          clock,
          (member, nanos) -> roundTripTimes.labels(Long.toHexString(member)).observeNanos(nanos));
    }
  }
}
