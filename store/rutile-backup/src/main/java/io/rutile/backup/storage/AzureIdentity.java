package io.rutile.backup.storage;

import com.azure.core.credential.AccessToken;
import com.azure.core.credential.TokenCredential;
import com.azure.core.credential.TokenRequestContext;
import com.azure.core.exception.HttpResponseException;
import com.azure.core.http.HttpClient;
import com.azure.identity.AzureAuthorityHosts;
import com.azure.identity.ClientSecretCredentialBuilder;
import com.azure.identity.ManagedIdentityCredentialBuilder;
import com.azure.identity.WorkloadIdentityCredentialBuilder;
import com.microsoft.aad.msal4j.MsalServiceException;
import io.rutile.base.text.Causes;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * This machine's Microsoft Entra identity: the service principal or the workload identity that the
 * environment describes, or else its managed identity. Unlike the SDK's default chain, it never
 * runs a developer's tools. Thread-safe.
 */
final class AzureIdentity implements TokenCredential {
  /** Carries an error through the SDK. It has no cause, which the SDK would unwrap and retry. */
  static final class Failure extends RuntimeException {
    final StorageException error;

    private Failure(StorageException error) {
      super(error.description());
      this.error = error;
    }
  }

  private final TokenCredential source;
  private final String clientSecret;
  private volatile String lastToken = "";

  AzureIdentity(Map<String, String> environment, HttpClient http) {
    String tenant = environment.get("AZURE_TENANT_ID");
    String client = environment.get("AZURE_CLIENT_ID");
    String tokenFile = environment.getOrDefault("AZURE_FEDERATED_TOKEN_FILE", "");
    String authority =
        environment.getOrDefault("AZURE_AUTHORITY_HOST", AzureAuthorityHosts.AZURE_PUBLIC_CLOUD);
    clientSecret = environment.getOrDefault("AZURE_CLIENT_SECRET", "");
    if (AzureOptions.hasServicePrincipal(environment)) {
      source =
          new ClientSecretCredentialBuilder()
              .httpClient(http)
              .authorityHost(authority)
              .disableInstanceDiscovery()
              .tenantId(tenant)
              .clientId(client)
              .clientSecret(clientSecret)
              .build();
    } else if (!tokenFile.isEmpty()) {
      source =
          new WorkloadIdentityCredentialBuilder()
              .httpClient(http)
              .authorityHost(authority)
              .disableInstanceDiscovery()
              .tenantId(tenant)
              .clientId(client)
              .tokenFilePath(tokenFile)
              .build();
    } else {
      source = new ManagedIdentityCredentialBuilder().httpClient(http).clientId(client).build();
    }
  }

  @Override
  public Mono<AccessToken> getToken(TokenRequestContext request) {
    return source
        .getToken(request)
        .map(this::recordToken)
        .onErrorMap(Exception.class, this::translate);
  }

  @Override
  public AccessToken getTokenSync(TokenRequestContext request) {
    try {
      return recordToken(source.getTokenSync(request));
    } catch (RuntimeException e) {
      throw translate(e);
    }
  }

  private AccessToken recordToken(AccessToken token) {
    lastToken = token.getToken();
    return token;
  }

  private Failure translate(Exception failure) {
    Throwable root = failure;
    for (Throwable current = failure; current != null; current = current.getCause()) {
      root = current.getMessage() == null ? root : current;
    }
    String text = "failed to get an Azure access token: " + redact(Causes.describe(root));
    return new Failure(
        isTransient(failure)
            ? StorageException.transientFailure(text, Secrets.withoutMessage(failure))
            : StorageException.denied(text, Secrets.withoutMessage(failure)));
  }

  private static boolean isTransient(@Nullable Throwable failure) {
    return switch (failure) {
      case null -> false;
      case MsalServiceException serviceError when serviceError.statusCode() != null ->
          StorageException.isTransient(serviceError.statusCode());
      case HttpResponseException serviceError when serviceError.getResponse() != null ->
          StorageException.isTransient(serviceError.getResponse().getStatusCode());
      case FileSystemException _ -> false;
      case IOException _ -> true;
      default -> isTransient(failure.getCause());
    };
  }

  /** Masks the client secret and the current token. */
  String redact(String message) {
    return Secrets.mask(message, clientSecret, lastToken);
  }
}
