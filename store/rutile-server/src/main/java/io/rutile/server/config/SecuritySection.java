package io.rutile.server.config;

import io.rutile.base.config.Setting;
import io.rutile.base.tls.AllowedNames;
import io.rutile.base.tls.TlsFiles;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Section {@code [security]}. TLS is on when the three files are set. */
public record SecuritySection(
    @Setting(about = "Path of the PEM file with the trusted CA certificates.") String caPath,
    @Setting(about = "Path of the PEM file with this store's certificate chain.") String certPath,
    @Setting(about = "Path of the PEM file with this store's private key.") String keyPath,
    @Setting(
            about =
                "Common Names allowed in client certificates, matched in whole or in part; empty"
                    + " allows any.")
        List<String> certAllowedCn,
    @Setting(
            about =
                "Subject Alternative Names allowed in client certificates, matched in whole or in"
                    + " part; empty allows any.")
        List<String> certAllowedSan,
    @Setting(
            about =
                "Whether user keys and values are redacted from the log (true) or enclosed in"
                    + " markers (marker).",
            byDefault = "false",
            oneOf = {"false", "true", "marker"},
            online = true)
        String redactInfoLog) {

  public SecuritySection {
    long pathCount =
        List.of(caPath, certPath, keyPath).stream().filter(path -> !path.isEmpty()).count();
    if (pathCount != 0 && pathCount != 3) {
      throw new IllegalArgumentException("ca-path, cert-path and key-path must be set together");
    }
  }

  /** Returns the TLS files, or empty if TLS is off. */
  public Optional<TlsFiles> tls() {
    if (caPath.isEmpty()) {
      return Optional.empty();
    }
    AllowedNames names =
        new AllowedNames(
            Set.copyOf(certAllowedCn), Set.copyOf(certAllowedSan), AllowedNames.Match.PART);
    return Optional.of(new TlsFiles(Path.of(caPath), Path.of(certPath), Path.of(keyPath), names));
  }
}
