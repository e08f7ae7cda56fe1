package io.rutile.embedded;

import static java.util.Objects.requireNonNull;

import java.util.Map;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Injects a {@link RutileCluster} into JUnit 5 or 6 tests. The cluster starts on first use and
 * serves all test classes until the end of the run.
 *
 * <pre>{@code
 * @ExtendWith(RutileExtension.class)
 * class OrdersTest {
 *   @Test
 *   void ordersAreKept(RutileCluster cluster) { ... }
 * }
 * }</pre>
 *
 * <p>For more stores or custom settings, use {@code @RegisterExtension static final RutileExtension
 * RUTILE = new RutileExtension(3, Map.of());}.
 */
public final class RutileExtension implements ParameterResolver {
  private static final Namespace NAMESPACE = Namespace.create(RutileExtension.class);

  /** Identifies a shared cluster. */
  private record ClusterSpec(int stores, Map<String, String> settings) {}

  /**
   * Lets JUnit close the cluster. JUnit before 5.13 closes only a {@code CloseableResource}; later
   * versions expect both types.
   */
  @SuppressWarnings("deprecation")
  private record ClusterResource(RutileCluster cluster)
      implements AutoCloseable, ExtensionContext.Store.CloseableResource {
    @Override
    public void close() {
      cluster.close();
    }
  }

  private final ClusterSpec spec;

  /** Creates an extension for a cluster with one store. */
  public RutileExtension() {
    this(1, Map.of());
  }

  /**
   * Creates an extension for a cluster with these stores and settings; see {@link
   * RutileCluster#start(int, Map)}.
   */
  public RutileExtension(int stores, Map<String, String> settings) {
    this.spec = new ClusterSpec(stores, Map.copyOf(settings));
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == RutileCluster.class;
  }

  @Override
  @SuppressWarnings(
      "deprecation") // The replacement for getOrComputeIfAbsent does not exist in JUnit 5.
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    ClusterResource resource =
        context
            .getRoot()
            .getStore(NAMESPACE)
            .getOrComputeIfAbsent(
                spec,
                key -> new ClusterResource(RutileCluster.start(key.stores(), key.settings())),
                ClusterResource.class);
    return requireNonNull(resource).cluster();
  }
}
