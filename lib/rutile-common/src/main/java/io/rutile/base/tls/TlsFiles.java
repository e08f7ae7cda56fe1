package io.rutile.base.tls;

import java.nio.file.Path;

/**
 * The PEM files of one identity. The same three files serve both for listening and for connecting.
 * Changes to the files apply to new connections.
 *
 * @param ca the trusted certificates
 * @param cert this process's certificate chain
 * @param key the certificate's unencrypted private key: PKCS#8, PKCS#1 or SEC1
 * @param allowedNames the names that a peer's certificate must have
 */
public record TlsFiles(Path ca, Path cert, Path key, AllowedNames allowedNames) {}
