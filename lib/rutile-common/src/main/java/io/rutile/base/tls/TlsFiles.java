package io.rutile.base.tls;

import java.nio.file.Path;

/**
 * PEM files of one identity. TLS is mutual: the same three files serve for listening and for
 * connecting. The files are read again when they change, for connections made from then on.
 *
 * @param ca certificates that are trusted
 * @param cert this process's certificate chain
 * @param key its unencrypted private key: PKCS#8, PKCS#1 or SEC1
 * @param allowedNames which names a peer's certificate must have
 */
public record TlsFiles(Path ca, Path cert, Path key, AllowedNames allowedNames) {}
