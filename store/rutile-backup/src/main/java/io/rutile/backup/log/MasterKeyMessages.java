package io.rutile.backup.log;

import io.rutile.engine.crypt.MasterKeySettings;
import io.rutile.proto.encryptionpb.AzureKms;
import io.rutile.proto.encryptionpb.MasterKey;
import io.rutile.proto.encryptionpb.MasterKeyKms;

/** Translates the master keys that BR sends into settings. Stateless. */
final class MasterKeyMessages {
  private MasterKeyMessages() {}

  /**
   * @throws IllegalArgumentException if the message is incomplete
   */
  static MasterKeySettings toSettings(MasterKey key) {
    return switch (key.getBackendCase()) {
      case FILE -> MasterKeySettings.file(key.getFile().getPath());
      case KMS -> toSettings(key.getKms());
      case PLAINTEXT, BACKEND_NOT_SET -> MasterKeySettings.NONE;
    };
  }

  private static MasterKeySettings toSettings(MasterKeyKms kms) {
    AzureKms azure = kms.getAzureKms();
    return new MasterKeySettings(
        MasterKeySettings.KMS,
        "",
        kms.getVendor(),
        kms.getKeyId(),
        kms.getRegion(),
        kms.getEndpoint(),
        new MasterKeySettings.Aws(
            kms.getAwsKms().getAccessKey(), kms.getAwsKms().getSecretAccessKey()),
        new MasterKeySettings.Gcp(kms.getGcpKms().getCredential()),
        new MasterKeySettings.Azure(
            azure.getKeyVaultUrl(),
            azure.getTenantId(),
            azure.getClientId(),
            azure.getClientSecret(),
            azure.getClientCertificate(),
            azure.getClientCertificatePath(),
            azure.getClientCertificatePassword()));
  }
}
