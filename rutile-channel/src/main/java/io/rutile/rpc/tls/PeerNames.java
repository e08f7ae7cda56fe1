package io.rutile.rpc.tls;

import io.rutile.base.tls.AllowedNames;
import java.security.cert.Certificate;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/** Checks that a peer's certificate names somebody who is admitted. Stateless. */
public final class PeerNames {
  private PeerNames() {}

  /** Whether the certificate of the session's peer has names that are allowed. */
  public static boolean admitted(SSLSession session, AllowedNames allowed) {
    if (allowed.isAny()) {
      return true;
    }
    try {
      Certificate[] chain = session.getPeerCertificates();
      return chain.length > 0
          && chain[0] instanceof X509Certificate certificate
          && allowed.admit(commonName(certificate), alternativeNames(certificate));
    } catch (SSLPeerUnverifiedException | InvalidNameException | CertificateParsingException e) {
      return false;
    }
  }

  private static String commonName(X509Certificate certificate) throws InvalidNameException {
    for (Rdn part : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns()) {
      if (part.getType().equalsIgnoreCase("CN")) {
        return part.getValue().toString();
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
