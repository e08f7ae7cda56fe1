package io.rutile.backup.storage;

import io.rutile.proto.backup.AzureBlobStorage;
import io.rutile.proto.backup.AzureBlobStorageOrBuilder;
import io.rutile.proto.backup.AzureCustomerKey;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * The options of an Azure Blob Storage URL. As in BR, an account key from the environment is sent
 * to the stores, but the secret of a service principal is never sent.
 */
final class AzureOptions {
  private static final List<String> NAMES =
      List.of(
          "access-tier",
          "account-key",
          "account-name",
          "encryption-key",
          "encryption-scope",
          "endpoint",
          "sas-token");

  private static final int ENCRYPTION_KEY_BYTES = 32;
  private static final Pattern ACCOUNT = Pattern.compile("[a-zA-Z0-9-]*");
  private static final Pattern SIGNED = Pattern.compile("(^|[?&])sig=[^&]");

  private AzureOptions() {}

  /** Parses all options except the container and the prefix. */
  static AzureBlobStorage.Builder parse(String query, Map<String, String> environment) {
    UrlOptions options = new UrlOptions(query, NAMES);
    AzureBlobStorage.Builder azure =
        AzureBlobStorage.newBuilder()
            .setEndpoint(options.text("endpoint"))
            .setStorageClass(options.text("access-tier"))
            .setAccountName(options.text("account-name"))
            .setSharedKey(options.text("account-key"))
            .setAccessSig(options.text("sas-token"))
            .setEncryptionScope(options.text("encryption-scope"));
    String key = options.text("encryption-key", environment, "AZURE_ENCRYPTION_KEY");
    if (!key.isEmpty()) {
      azure.setEncryptionKey(customerKey(key.getBytes(StandardCharsets.UTF_8)));
    }
    return complete(azure, environment);
  }

  private static AzureCustomerKey customerKey(byte[] key) {
    if (key.length != ENCRYPTION_KEY_BYTES) {
      throw StorageUrl.invalid("encryption-key must have 32 bytes, not " + key.length);
    }
    return AzureCustomerKey.newBuilder()
        .setEncryptionKey(Base64.getEncoder().encodeToString(key))
        .setEncryptionKeySha256(Base64.getEncoder().encodeToString(Sha256.of(key)))
        .build();
  }

  /** Takes a missing account and key from the environment, and validates the result. */
  static AzureBlobStorage.Builder complete(
      AzureBlobStorage.Builder azure, Map<String, String> environment) {
    if (azure.getAccountName().isEmpty()) {
      azure.setAccountName(environment.getOrDefault("AZURE_STORAGE_ACCOUNT", ""));
    }
    if (azure.getSharedKey().isEmpty()
        && azure.getAccessSig().isEmpty()
        && !hasServicePrincipal(environment)) {
      azure.setSharedKey(environment.getOrDefault("AZURE_STORAGE_KEY", ""));
    }
    validate(azure);
    return azure;
  }

  static boolean hasServicePrincipal(Map<String, String> environment) {
    return List.of("AZURE_TENANT_ID", "AZURE_CLIENT_ID", "AZURE_CLIENT_SECRET").stream()
        .noneMatch(variable -> environment.getOrDefault(variable, "").isEmpty());
  }

  private static void validate(AzureBlobStorageOrBuilder azure) {
    Endpoints.validate(azure.getEndpoint());
    if (azure.getAccountName().isEmpty()) {
      // BR stops retrying when it sees this text.
      throw StorageException.invalidRequest(
          "credential info not found: Azure needs account-name or AZURE_STORAGE_ACCOUNT");
    }
    if (!ACCOUNT.matcher(azure.getAccountName()).matches()) {
      throw StorageUrl.invalid("account-name contains an invalid character");
    }
    try {
      byte[] unused = Base64.getDecoder().decode(azure.getSharedKey());
    } catch (IllegalArgumentException e) {
      throw StorageUrl.invalid("account-key is not Base64");
    }
    if (!azure.getAccessSig().isEmpty() && !SIGNED.matcher(azure.getAccessSig()).find()) {
      throw StorageUrl.invalid("sas-token has no signature; write each & in it as %26");
    }
    boolean scope = !azure.getEncryptionScope().isEmpty();
    if (scope && azure.hasEncryptionKey()) {
      throw StorageUrl.invalid("encryption-scope and encryption-key exclude each other");
    }
    if ((scope || azure.hasEncryptionKey()) && !azure.getStorageClass().isEmpty()) {
      throw StorageUrl.invalid("access-tier excludes encryption-scope and encryption-key");
    }
  }
}
