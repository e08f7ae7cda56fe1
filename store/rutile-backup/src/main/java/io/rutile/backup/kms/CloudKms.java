package io.rutile.backup.kms;

import io.rutile.backup.storage.Secrets;
import io.rutile.base.text.Causes;
import io.rutile.engine.crypt.Kms;
import io.rutile.engine.crypt.KmsException;
import io.rutile.engine.crypt.KmsException.Kind;
import io.rutile.engine.crypt.MasterKeySettings;
import io.rutile.engine.crypt.WrappedKey;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A {@link Kms} for the vendor in the settings. Every vendor gets the same form of error message
 * and the same deadline, which also covers the libraries' retries and credential lookups.
 *
 * <p>Calls are rare, so each creates its own client: nothing stays in memory between them, and
 * rotated credentials are picked up. A vendor's classes are loaded only if it is used. Immutable.
 */
public final class CloudKms implements Kms {
  private static final Duration DEADLINE = Duration.ofSeconds(30);
  private static final int MAX_REASON_CHARS = 400;

  private final MasterKeySettings settings;
  private final Kms service;
  private final Duration deadline;

  public CloudKms(MasterKeySettings settings) {
    this(settings, service(settings), DEADLINE);
  }

  CloudKms(MasterKeySettings settings, Kms service, Duration deadline) {
    this.settings = settings;
    this.service = service;
    this.deadline = deadline;
  }

  private static Kms service(MasterKeySettings settings) {
    return switch (settings.kmsVendor()) {
      case AWS -> new AwsKms(settings);
      case GCP -> new GcpKms(settings);
      case AZURE -> new AzureKms(settings);
    };
  }

  @Override
  public String vendor() {
    return service.vendor();
  }

  @Override
  public GeneratedKey generate() {
    return call("encrypt", service::generate);
  }

  @Override
  public byte[] unwrap(WrappedKey key) {
    return call("decrypt", () -> service.unwrap(key));
  }

  /** Runs the request on a virtual thread, where an interrupt also aborts blocking socket I/O. */
  private <T> T call(String operation, Callable<T> request) {
    FutureTask<T> task = new FutureTask<>(request);
    Thread.ofVirtual().name("kms-call").start(task);
    try {
      return task.get(deadline.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      throw failure(operation, Kind.UNAVAILABLE, "no answer in " + deadline.toSeconds() + " s");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw failure(operation, Kind.UNAVAILABLE, "interrupted");
    } catch (ExecutionException e) {
      throw switch (e.getCause()) {
        case KmsException kmsError ->
            failure(operation, kmsError.kind(), String.valueOf(kmsError.getMessage()));
        case Error error -> throw error;
        case null, default -> failure(operation, Kind.UNAVAILABLE, Causes.describe(e));
      };
    } finally {
      task.cancel(true);
    }
  }

  private KmsException failure(String operation, Kind kind, String reason) {
    String name =
        switch (settings.kmsVendor()) {
          case AWS -> "AWS KMS";
          case GCP -> "Google Cloud KMS";
          case AZURE -> "Azure Key Vault";
        };
    String outcome =
        switch (kind) {
          case UNAVAILABLE -> " is unavailable, try again later: failed to ";
          case MISCONFIGURED -> " cannot be used with these settings or credentials: failed to ";
          case REFUSED -> " refused to ";
        };
    return new KmsException(
        kind, name + outcome + operation + " with key " + settings.keyId() + ": " + redact(reason));
  }

  /** Masks secrets and keeps only the first line, as later lines may echo the signed request. */
  private String redact(String reason) {
    String masked =
        Secrets.mask(
            reason,
            settings.aws().secretAccessKey(),
            settings.aws().accessKey(),
            settings.azure().clientSecret(),
            settings.azure().clientCertificate(),
            settings.azure().clientCertificatePassword());
    String line = masked.strip().lines().findFirst().orElse("no reason given");
    return line.substring(0, Math.min(line.length(), MAX_REASON_CHARS));
  }
}
