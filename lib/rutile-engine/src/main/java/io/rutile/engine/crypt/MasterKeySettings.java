package io.rutile.engine.crypt;

import io.rutile.base.config.Setting;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;

/** The location of a master key, with the same settings as in TiKV. */
public record MasterKeySettings(
    @Setting(
            about = "Source of the master key.",
            byDefault = PLAINTEXT,
            oneOf = {PLAINTEXT, FILE, KMS})
        String type,
    @Setting(
            about =
                "Path of the master key file: 64 hexadecimal digits, outside the data directory.")
        String path,
    @Setting(about = "KMS vendor: aws, gcp or azure.", byDefault = "aws") String vendor,
    @Setting(
            about =
                "KMS key: an ID, ARN or alias for AWS, the resource name for Google Cloud, NAME or NAME/VERSION for Azure.")
        String keyId,
    @Setting(about = "AWS region of the key. If empty, it comes from the environment.")
        String region,
    @Setting(about = "URL of AWS KMS or Google Cloud KMS, if not the public one.") String endpoint,
    Aws aws,
    Gcp gcp,
    Azure azure) {
  public static final String KMS = "kms";

  private static final String PLAINTEXT = "plaintext";
  private static final String FILE = "file";
  private static final Pattern ENDPOINT = Pattern.compile("https?://[^/?#@\\s]+(/[^?#\\s]*)?");
  private static final Pattern GCP_KEY =
      Pattern.compile("projects/[^/]+/locations/[^/]+/keyRings/[^/]+/cryptoKeys/[^/]+/?");
  private static final Pattern AZURE_KEY = Pattern.compile("[\\p{Alnum}-]+(/\\p{Alnum}*)?");
  private static final Pattern AZURE_VAULT =
      Pattern.compile("[\\p{Alnum}-]+|https://[^/?#@\\s]+/?");

  /** No master key. */
  public static final MasterKeySettings NONE = withoutKms(PLAINTEXT, "");

  /** The supported key management services. */
  public enum Vendor {
    AWS,
    GCP,
    AZURE
  }

  /** Credentials for AWS KMS. */
  public record Aws(
      @Setting(
              about = "AWS access key ID. If empty, the default credential chain is used.",
              secret = true)
          String accessKey,
      @Setting(about = "AWS secret access key.", secret = true) String secretAccessKey) {
    public static final Aws NONE = new Aws("", "");

    @Override
    public String toString() {
      return "Aws[redacted]";
    }
  }

  /** Credentials for Google Cloud KMS. */
  public record Gcp(
      @Setting(
              about =
                  "Path of a Google Cloud credential file. If empty, Application Default Credentials are used.")
          String credentialFilePath) {
    public static final Gcp NONE = new Gcp("");
  }

  /** An Azure key vault, and the service principal that uses it. */
  public record Azure(
      @Setting(about = "URL of the Azure key vault.") String keyvaultUrl,
      @Setting(about = "Microsoft Entra tenant ID.") String tenantId,
      @Setting(about = "Client ID of the service principal.") String clientId,
      @Setting(about = "Client secret, used if there is no certificate.", secret = true)
          String clientSecret,
      @Setting(about = "Client certificate and its key: PKCS #12 in Base64.", secret = true)
          String clientCertificate,
      @Setting(about = "Path of a PKCS #12 file with the client certificate and its key.")
          String clientCertificatePath,
      @Setting(about = "Password of the client certificate.", secret = true)
          String clientCertificatePassword) {
    public static final Azure NONE = new Azure("", "", "", "", "", "", "");

    @Override
    public String toString() {
      return "Azure[" + keyvaultUrl + "]";
    }
  }

  /**
   * Validates the settings. Error messages never quote a value, because a secret may have been put
   * in the wrong setting.
   */
  public MasterKeySettings {
    if (type.equals(KMS)) {
      require(!keyId.isBlank(), "a KMS master key needs key-id");
      switch (parseVendor(vendor)) {
        case AWS -> {
          requireEndpoint(endpoint);
          require(
              aws.accessKey().isEmpty() == aws.secretAccessKey().isEmpty(),
              "aws.access-key and aws.secret-access-key must be set together");
        }
        case GCP -> {
          requireEndpoint(endpoint);
          require(
              GCP_KEY.matcher(keyId).matches(),
              "key-id must have the form projects/P/locations/L/keyRings/R/cryptoKeys/K");
        }
        case AZURE -> requireAzure(keyId, azure);
      }
    }
  }

  public static MasterKeySettings file(String path) {
    return withoutKms(FILE, path);
  }

  private static MasterKeySettings withoutKms(String type, String path) {
    return new MasterKeySettings(type, path, "aws", "", "", "", Aws.NONE, Gcp.NONE, Azure.NONE);
  }

  public boolean isSet() {
    return !type.equals(PLAINTEXT);
  }

  public Vendor kmsVendor() {
    return parseVendor(vendor);
  }

  /**
   * Opens the master key source. A key file is read immediately, but a KMS is not contacted yet.
   *
   * @throws io.rutile.engine.api.EngineException if the key file cannot be used
   */
  public Optional<MasterKeySource> open(Kms.Connector connector) {
    return switch (type) {
      case FILE -> Optional.of(MasterKey.read(Path.of(path)));
      case KMS -> Optional.of(new KmsKeySource(connector.connect(this)));
      default -> Optional.empty();
    };
  }

  /** {@code gcp_v2} is TiKV's second client for the same service. */
  private static Vendor parseVendor(String name) {
    return switch (name) {
      case "", "aws" -> Vendor.AWS;
      case "gcp", "gcp_v2" -> Vendor.GCP;
      case "azure" -> Vendor.AZURE;
      default -> throw new IllegalArgumentException("vendor must be aws, gcp or azure");
    };
  }

  private static void requireEndpoint(String endpoint) {
    require(
        endpoint.isEmpty() || ENDPOINT.matcher(endpoint).matches(),
        "endpoint must have the form http[s]://HOST[:PORT]");
  }

  private static void requireAzure(String keyId, Azure azure) {
    require(AZURE_KEY.matcher(keyId).matches(), "key-id must have the form NAME or NAME/VERSION");
    require(
        AZURE_VAULT.matcher(azure.keyvaultUrl()).matches(),
        "azure.keyvault-url must have the form https://HOST");
    require(
        !azure.tenantId().isEmpty() && !azure.clientId().isEmpty(),
        "Azure Key Vault needs azure.tenant-id and azure.client-id");
    require(
        !(azure.clientSecret() + azure.clientCertificate() + azure.clientCertificatePath())
            .isEmpty(),
        "Azure Key Vault needs azure.client-secret, azure.client-certificate or"
            + " azure.client-certificate-path");
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new IllegalArgumentException(message);
    }
  }
}
