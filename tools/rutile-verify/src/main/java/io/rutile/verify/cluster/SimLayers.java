package io.rutile.verify.cluster;

import io.rutile.base.clock.Clock;
import io.rutile.pd.config.PdConfig;
import io.rutile.store.testing.SimCluster;
import io.rutile.store.testing.SimDriver;
import java.nio.file.Path;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Creates a simulated cluster's PD and each store's {@link SimTxnLayer}, while the cluster itself
 * is being constructed.
 */
final class SimLayers implements SimCluster.UpperLayerFactory, Function<Clock, SimDriver> {
  private final PdConfig config;
  private final Path directory;
  private final SimGc gc;
  private final SplittableRandom random;
  private final Probes probes;
  private final SimTxnLayer[] txnLayers;
  private final BiFunction<Integer, SimPlacement, SimTxnLayer.Extension> extensions;
  private @Nullable SimPlacement placement;

  SimLayers(
      int stores,
      PdConfig config,
      Path directory,
      SimGc gc,
      SplittableRandom random,
      Probes probes,
      BiFunction<Integer, SimPlacement, SimTxnLayer.Extension> extensions) {
    this.config = config;
    this.directory = directory;
    this.gc = gc;
    this.random = random;
    this.probes = probes;
    this.txnLayers = new SimTxnLayer[stores];
    this.extensions = extensions;
  }

  @Override
  public SimDriver apply(Clock clock) {
    SimPlacement created =
        new SimPlacement(clock, config, directory.resolve("hot"), random.split(), probes);
    placement = created;
    return created;
  }

  SimPlacement placement() {
    return Objects.requireNonNull(placement);
  }

  /** The current incarnation of each store's upper layer. */
  SimTxnLayer[] txnLayers() {
    return txnLayers;
  }

  @Override
  public SimCluster.UpperLayer create(int index, Clock clock) {
    if (txnLayers[index] != null) {
      txnLayers[index].abandon();
    }
    SimTxnLayer upper =
        new SimTxnLayer(
            index, placement(), clock, gc, random.split(), extensions.apply(index, placement()));
    txnLayers[index] = upper;
    return upper;
  }
}
