package io.rutile.backup.kms;

import com.azure.core.credential.TokenCredential;
import com.azure.core.http.HttpClient;
import com.azure.core.http.policy.FixedDelay;
import com.azure.core.http.policy.RetryPolicy;
import com.azure.identity.AadCredentialBuilderBase;
import com.azure.identity.ClientCertificateCredentialBuilder;
import com.azure.identity.ClientSecretCredentialBuilder;
import com.microsoft.aad.msal4j.MsalServiceException;
import io.rutile.base.text.Causes;
import io.rutile.engine.crypt.KmsException;
import io.rutile.engine.crypt.KmsException.Kind;
import io.rutile.engine.crypt.MasterKeySettings.Azure;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.time.Duration;
import java.util.Base64;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Builds the credential of the service principal that accesses a key vault. As in TiKV, an inline
 * certificate takes precedence, then a certificate file, then a client secret. Stateless.
 */
final class AzureCredentials {
  private AzureCredentials() {}

  static TokenCredential of(Azure azure, HttpClient http, @Nullable String authorityHost) {
    try {
      if (azure.clientCertificate().isEmpty() && azure.clientCertificatePath().isEmpty()) {
        return configure(new ClientSecretCredentialBuilder(), azure, http, authorityHost)
            .clientSecret(azure.clientSecret())
            .build();
      }
      return configure(new ClientCertificateCredentialBuilder(), azure, http, authorityHost)
          .pfxCertificate(new ByteArrayInputStream(certificate(azure)))
          .clientCertificatePassword(azure.clientCertificatePassword())
          .build();
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw new KmsException(Kind.MISCONFIGURED, "invalid credentials: " + Causes.describe(e));
    }
  }

  /** Returns the error from Microsoft Entra, if that is why a request failed. */
  static Optional<KmsException> failure(RuntimeException e) {
    return Failures.find(e, MsalServiceException.class)
        .map(serviceError ->
            Failures.ofTokenService(
                Optional.ofNullable(serviceError.statusCode()).orElse(500),
                String.valueOf(serviceError.getMessage())));
  }

  private static <T extends AadCredentialBuilderBase<T>> T configure(
      T builder, Azure azure, HttpClient http, @Nullable String authorityHost) {
    if (authorityHost != null) {
      builder.authorityHost(authorityHost);
    }
    return builder
        .tenantId(azure.tenantId())
        .clientId(azure.clientId())
        .httpClient(http)
        // The request that needs the token is retried as a whole.
        .retryPolicy(new RetryPolicy(new FixedDelay(0, Duration.ZERO)))
        .disableInstanceDiscovery();
  }

  /**
   * Loads and validates the certificate, because the library reports a bad certificate like any
   * other failure to get a token.
   */
  private static byte[] certificate(Azure azure) throws IOException, GeneralSecurityException {
    byte[] pkcs12 =
        azure.clientCertificate().isEmpty()
            ? Files.readAllBytes(Path.of(azure.clientCertificatePath()))
            : Base64.getMimeDecoder().decode(azure.clientCertificate());
    KeyStore.getInstance("PKCS12")
        .load(new ByteArrayInputStream(pkcs12), azure.clientCertificatePassword().toCharArray());
    return pkcs12;
  }
}
