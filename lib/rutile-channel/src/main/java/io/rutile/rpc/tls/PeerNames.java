package io.rutile.rpc.tls;

import io.rutile.base.tls.AllowedNames;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** Reads and checks the names in a peer's certificate. Stateless. */
public final class PeerNames {
  /** The name of a peer that has no certificate, or one without a usable name. */
  public static final String ANONYMOUS = "";

  private static final String SESSION_KEY = PeerNames.class.getName();
  private static final int DNS_NAME = 2;
  private static final int URI_NAME = 6;

  /** A peer's parsed names. They are cached in the TLS session, because every call is checked. */
  private record Names(String name, List<String> all) {}

  private PeerNames() {}

  private static Names namesOf(SSLSession session) {
    if (session.getValue(SESSION_KEY) instanceof Names parsed) {
      return parsed;
    }
    try {
      X509Certificate certificate = (X509Certificate) session.getPeerCertificates()[0];
      Names names = new Names(name(certificate), allNames(certificate));
      session.putValue(SESSION_KEY, names);
      return names;
    } catch (SSLPeerUnverifiedException e) {
      return new Names(ANONYMOUS, List.of());
    }
  }

  /** The peer's name for access rules. */
  public static String name(@Nullable SSLSession session) {
    return session == null ? ANONYMOUS : namesOf(session).name();
  }

  /**
   * Returns the Common Name or, if there is none, the first URI or DNS Subject Alternative Name.
   */
  static String name(X509Certificate certificate) {
    try {
      String commonName = commonName(certificate);
      Collection<List<?>> alternatives = certificate.getSubjectAlternativeNames();
      if (!commonName.isEmpty() || alternatives == null) {
        return commonName;
      }
      return Stream.of(URI_NAME, DNS_NAME)
          .flatMap(type -> alternatives.stream().filter(name -> name.get(0).equals(type)))
          .map(name -> name.get(1).toString())
          .findFirst()
          .orElse(ANONYMOUS);
    } catch (InvalidNameException | CertificateParsingException e) {
      return ANONYMOUS;
    }
  }

  public static boolean isAllowed(SSLSession session, AllowedNames allowed) {
    return allowed.isAny() || isAllowed(allNames(session), allowed);
  }

  /** Whether a result of {@link #allNames} matches the allowed names. */
  public static boolean isAllowed(List<String> names, AllowedNames allowed) {
    return !names.isEmpty() && allowed.admit(names.get(0), names.subList(1, names.size()));
  }

  /** The peer's Common Name, then its alternative names; empty without a usable certificate. */
  public static List<String> allNames(SSLSession session) {
    return namesOf(session).all();
  }

  private static List<String> allNames(X509Certificate certificate) {
    try {
      List<String> names = alternativeNames(certificate);
      names.add(0, commonName(certificate));
      return List.copyOf(names);
    } catch (InvalidNameException | CertificateParsingException e) {
      return List.of();
    }
  }

  private static String commonName(X509Certificate certificate) throws InvalidNameException {
    for (Rdn rdn : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns()) {
      if (rdn.getType().equalsIgnoreCase("CN")) {
        return rdn.getValue().toString();
      }
    }
    return "";
  }

  private static List<String> alternativeNames(X509Certificate certificate)
      throws CertificateParsingException {
    Collection<List<?>> names = certificate.getSubjectAlternativeNames();
    List<String> texts = new ArrayList<>();
    for (List<?> name : names == null ? List.<List<?>>of() : names) {
      if (name.get(1) instanceof String text) {
        texts.add(text);
      }
    }
    return texts;
  }
}
