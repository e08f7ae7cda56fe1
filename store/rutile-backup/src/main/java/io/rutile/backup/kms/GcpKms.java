package io.rutile.backup.kms;

import com.google.api.client.googleapis.json.GoogleJsonResponseException;
import com.google.api.client.http.HttpBackOffIOExceptionHandler;
import com.google.api.client.http.HttpBackOffUnsuccessfulResponseHandler;
import com.google.api.client.http.HttpRequest;
import com.google.api.client.http.HttpResponseException;
import com.google.api.client.http.javanet.NetHttpTransport;
import com.google.api.client.json.gson.GsonFactory;
import com.google.api.client.util.ExponentialBackOff;
import com.google.api.services.cloudkms.v1.CloudKMS;
import com.google.api.services.cloudkms.v1.CloudKMS.Projects.Locations.KeyRings.CryptoKeys;
import com.google.api.services.cloudkms.v1.CloudKMSScopes;
import com.google.api.services.cloudkms.v1.model.DecryptRequest;
import com.google.api.services.cloudkms.v1.model.DecryptResponse;
import com.google.api.services.cloudkms.v1.model.EncryptRequest;
import com.google.api.services.cloudkms.v1.model.EncryptResponse;
import com.google.auth.http.HttpCredentialsAdapter;
import com.google.auth.oauth2.GoogleCredentials;
import io.rutile.base.clock.Randoms;
import io.rutile.base.text.Causes;
import io.rutile.engine.crypt.Kms;
import io.rutile.engine.crypt.KmsException;
import io.rutile.engine.crypt.KmsException.Kind;
import io.rutile.engine.crypt.MasterKey;
import io.rutile.engine.crypt.MasterKeySettings;
import io.rutile.engine.crypt.WrappedKey;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A symmetric key in Google Cloud KMS, through its JSON API. Requests and responses carry CRC32C
 * checksums, as Google recommends.
 */
record GcpKms(MasterKeySettings settings) implements Kms {
  private static final int SOCKET_TIMEOUT_MILLIS = 10_000;
  private static final int RETRIES = 2;
  private static final int FIRST_BACKOFF_MILLIS = 100;

  @FunctionalInterface
  private interface Request<T> {
    T send(CryptoKeys keys, String name) throws IOException;
  }

  @Override
  public String vendor() {
    return "gcp";
  }

  @Override
  public GeneratedKey generate() {
    byte[] key = new byte[MasterKey.KEY_BYTES];
    Randoms.secure().nextBytes(key);
    EncryptRequest request = new EncryptRequest().encodePlaintext(key).setPlaintextCrc32c(crc(key));
    EncryptResponse response = call((keys, name) -> keys.encrypt(name, request).execute());
    byte[] ciphertext = verified(response.decodeCiphertext(), response.getCiphertextCrc32c());
    String version = Objects.requireNonNullElse(response.getName(), "");
    return new GeneratedKey(key, new WrappedKey(vendor(), ciphertext, version));
  }

  @Override
  public byte[] unwrap(WrappedKey key) {
    DecryptRequest request =
        new DecryptRequest()
            .encodeCiphertext(key.ciphertext())
            .setCiphertextCrc32c(crc(key.ciphertext()));
    DecryptResponse response = call((keys, name) -> keys.decrypt(name, request).execute());
    return verified(response.decodePlaintext(), response.getPlaintextCrc32c());
  }

  private static long crc(byte[] bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return crc.getValue();
  }

  private static byte[] verified(byte @Nullable [] bytes, @Nullable Long checksum) {
    if (bytes == null || checksum == null || checksum != crc(bytes)) {
      throw new KmsException(Kind.UNAVAILABLE, "the response does not match its checksum");
    }
    return bytes;
  }

  private <T> T call(Request<T> request) {
    HttpCredentialsAdapter credentials = new HttpCredentialsAdapter(credentials());
    CloudKMS.Builder client =
        new CloudKMS.Builder(
            new NetHttpTransport(),
            GsonFactory.getDefaultInstance(),
            http -> {
              credentials.initialize(http);
              configure(http);
            });
    client.setApplicationName("rutile");
    if (!settings.endpoint().isEmpty()) {
      client.setRootUrl(settings.endpoint());
    }
    try {
      return request.send(
          client.build().projects().locations().keyRings().cryptoKeys(),
          settings.keyId().replaceFirst("/$", ""));
    } catch (GoogleJsonResponseException e) {
      throw Failures.ofService(
          e.getStatusCode(),
          e.getDetails() == null ? e.getStatusMessage() : e.getDetails().getMessage());
    } catch (IOException e) {
      throw Failures.find(e, HttpResponseException.class)
          .map(token -> Failures.ofTokenService(token.getStatusCode(), oneLine(token.getContent())))
          .orElseGet(() -> new KmsException(Kind.UNAVAILABLE, Causes.describe(e)));
    }
  }

  private static String oneLine(@Nullable String text) {
    return text == null ? "" : text.replaceAll("\\s+", " ");
  }

  private static void configure(HttpRequest http) {
    ExponentialBackOff backOff =
        new ExponentialBackOff.Builder().setInitialIntervalMillis(FIRST_BACKOFF_MILLIS).build();
    http.setConnectTimeout(SOCKET_TIMEOUT_MILLIS)
        .setReadTimeout(SOCKET_TIMEOUT_MILLIS)
        // At debug level, the library would log the bodies, which hold the key.
        .setLoggingEnabled(false)
        .setNumberOfRetries(RETRIES)
        .setIOExceptionHandler(new HttpBackOffIOExceptionHandler(backOff))
        .setUnsuccessfulResponseHandler(
            new HttpBackOffUnsuccessfulResponseHandler(backOff)
                .setBackOffRequired(response -> Failures.isTransient(response.getStatusCode())));
  }

  private GoogleCredentials credentials() {
    String path = settings.gcp().credentialFilePath();
    return (path.isEmpty() ? applicationDefault() : fromFile(Path.of(path)))
        .createScoped(CloudKMSScopes.CLOUD_PLATFORM);
  }

  private static GoogleCredentials applicationDefault() {
    try {
      return GoogleCredentials.getApplicationDefault();
    } catch (IOException e) {
      throw new KmsException(
          Kind.MISCONFIGURED, "found no credential file and no Application Default Credentials");
    }
  }

  private static GoogleCredentials fromFile(Path file) {
    byte[] json;
    try {
      json = Files.readAllBytes(file);
    } catch (IOException e) {
      throw new KmsException(Kind.MISCONFIGURED, Causes.describe(e));
    }
    try {
      return GoogleCredentials.fromStream(new ByteArrayInputStream(json));
    } catch (IOException | RuntimeException e) {
      // The parser's message may quote the private key.
      throw new KmsException(Kind.MISCONFIGURED, file + " is not a Google Cloud credential file");
    }
  }
}
