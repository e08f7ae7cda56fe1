package io.rutile.pd.config;

import io.rutile.base.config.ConfigMapper;
import io.rutile.base.config.Draft;
import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;
import io.rutile.base.config.WildcardHost;
import io.rutile.base.log.LogConfig;
import io.rutile.base.tls.AllowedNames;
import io.rutile.base.tls.TlsFiles;
import io.rutile.meta.MemberIds;
import io.rutile.rpc.channel.HostPort;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A PD member's configuration file, with the keys of TiKV's PD. Every item here has an effect. The
 * keys in the resource {@code keys-without-effect.txt} are also accepted, so that an existing file
 * works. Any other key is reported with the file, the line and what is allowed.
 *
 * <p>The schedule, replication and pd-server sections apply when the cluster is created. Changes
 * made at runtime are persisted in the cluster and take precedence.
 *
 * @param name null to derive it from the host name
 * @param dataDir null to derive it from the member name
 */
public record PdFile(
    @Setting(about = "Name of this PD member, unique in the cluster.", derived = true)
        @Nullable String name,
    @Setting(about = "Data directory. Only one process can use it at a time.", derived = true)
        @Nullable String dataDir,
    @Setting(about = "URL to listen on for client traffic.", byDefault = "http://127.0.0.1:2379")
        String clientUrls,
    @Setting(about = "Client URLs advertised to clients and stores. Defaults to client-urls.")
        String advertiseClientUrls,
    @Setting(
            about = "URL to listen on for traffic from other PD members.",
            byDefault = "http://127.0.0.1:2380")
        String peerUrls,
    @Setting(about = "Peer URL advertised to other PD members. Defaults to peer-urls.")
        String advertisePeerUrls,
    @Setting(about = "Initial members, as a list of name=peer-url. Defaults to this member alone.")
        String initialCluster,
    @Setting(
            about =
                "Distinguishes clusters with the same initial-cluster. All initial members need the"
                    + " same value. Read only at a member's first start.",
            byDefault = MemberIds.DEFAULT_TOKEN)
        String initialClusterToken,
    @Setting(
            about =
                "With existing, a member without data can join a cluster but never creates one.",
            byDefault = "new",
            oneOf = {"new", "existing"})
        String initialClusterState,
    @Setting(
            about =
                "Restart as a single-member cluster after all other members are permanently lost."
                    + " Set it for one start only.",
            byDefault = "false")
        boolean forceNewCluster,
    @Setting(
            about =
                "Client URLs of the cluster to join. Leave empty to create a cluster or to restart.")
        String join,
    @Setting(
            key = "quota-backend-bytes",
            about =
                "Size of PD's live keys and values above which clients cannot add more. With 0,"
                    + " only the heap limits them: they may take a quarter of it.",
            byDefault = "0",
            bytes = true)
        long quotaBytes,
    PdConfig pdConfig,
    LogConfig log,
    Security security) {

  /** Section {@code [security]}. TLS is on when the three files are set. */
  @Section("security")
  public record Security(
      @Setting(about = "Path of the trusted CA certificates, in PEM format.") String cacertPath,
      @Setting(about = "Path of this member's certificate chain, in PEM format.") String certPath,
      @Setting(about = "Path of this member's private key, in PEM format.") String keyPath,
      @Setting(about = "Common names allowed in a peer's certificate. Empty allows any name.")
          List<String> certAllowedCn,
      @Setting(
              about = "Redact user keys in the log, or enclose them in markers.",
              byDefault = "false",
              oneOf = {"false", "true", "marker"})
          String redactInfoLog,
      @Setting(
              key = "security.encryption.data-encryption-method",
              about =
                  "Encryption method for PD's data files. PD does not support encryption at rest.",
              byDefault = "plaintext",
              oneOf = "plaintext")
          String encryption) {

    public Security {
      long set = List.of(cacertPath, certPath, keyPath).stream().filter(p -> !p.isEmpty()).count();
      if (set != 0 && set != 3) {
        throw new IllegalArgumentException(
            "cacert-path, cert-path and key-path must be set together or not at all");
      }
    }

    /** The certificate files, if TLS is on. */
    public Optional<TlsFiles> tls() {
      return cacertPath.isEmpty()
          ? Optional.empty()
          : Optional.of(
              new TlsFiles(
                  Path.of(cacertPath),
                  Path.of(certPath),
                  Path.of(keyPath),
                  new AllowedNames(Set.copyOf(certAllowedCn), Set.of(), AllowedNames.Match.WHOLE)));
    }
  }

  public PdFile {
    if (!initialCluster.isEmpty() && !join.isEmpty()) {
      throw new IllegalArgumentException("initial-cluster and join are mutually exclusive");
    }
  }

  private static void checkUrl(String item, String url, String scheme) {
    try {
      URI parsed = URI.create(url);
      if (scheme.equals(parsed.getScheme())
          && HostPort.parse(url).port() >= 0
          && parsed.getPath() != null
          && parsed.getPath().length() <= 1) {
        return;
      }
    } catch (IllegalArgumentException e) {
      // Reported below, like any other invalid URL.
    }
    throw new io.rutile.base.config.ConfigException(
        item
            + " = \""
            + url
            + "\": expected one URL such as \""
            + scheme
            + "://127.0.0.1:2379\""
            + (scheme.equals("https") ? ", since [security] turns TLS on" : ""));
  }

  public static ConfigMapper<PdFile> mapper() {
    return new ConfigMapper<>(PdFile.class, ConfigItems.ignoredKeys());
  }

  /**
   * Loads and completes the configuration.
   *
   * @param file the configuration file, or null for none
   * @param items command-line overrides, by key
   * @param hostName used to derive a missing member name
   * @throws io.rutile.base.config.ConfigException listing every error in the file and the overrides
   */
  public static PdFile load(@Nullable Path file, Map<String, String> items, String hostName) {
    ConfigMapper<PdFile> mapper = mapper();
    return complete(file == null ? mapper.draft() : mapper.read(file), items, hostName);
  }

  /**
   * Loads the configuration at startup, when unknown keys are ignored.
   *
   * @param warnings receives a line for each unknown key and each key without effect
   */
  public static PdFile load(
      @Nullable Path file, Map<String, String> items, String hostName, Consumer<String> warnings) {
    ConfigMapper<PdFile> mapper = mapper();
    return complete(file == null ? mapper.draft() : mapper.read(file, warnings), items, hostName);
  }

  private static PdFile complete(Draft<PdFile> file, Map<String, String> items, String hostName) {
    Draft<PdFile> draft = file.with(items);
    draft.config().checkUrls();
    String name = Objects.requireNonNullElse(draft.config().name, "pd-" + hostName);
    return draft.complete(Map.of("name", name, "data-dir", "default." + name));
  }

  /**
   * Validates the URLs. This runs after flags are applied, because the scheme depends on the
   * certificates, which may be set in the file or by flags.
   */
  private void checkUrls() {
    String scheme = security.tls().isPresent() ? "https" : "http";
    checkUrl("client-urls", clientUrls, scheme);
    checkUrl("peer-urls", peerUrls, scheme);
    if (!advertiseClientUrls.isEmpty()) {
      checkUrl("advertise-client-urls", advertiseClientUrls, scheme);
    }
    String advertised = advertiseClientUrls.isEmpty() ? clientUrls : advertiseClientUrls;
    if (WildcardHost.isWildcard(HostPort.parse(advertised).host())) {
      throw new io.rutile.base.config.ConfigException(
          "clients and stores cannot connect to the advertised URL \""
              + advertised
              + "\": set advertise-client-urls to a URL of this machine that they can reach");
    }
    if (!advertisePeerUrls.isEmpty()) {
      checkUrl("advertise-peer-urls", advertisePeerUrls, scheme);
    }
  }
}
