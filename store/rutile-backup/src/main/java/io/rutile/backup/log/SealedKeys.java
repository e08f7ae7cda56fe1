package io.rutile.backup.log;

import com.google.protobuf.ByteString;
import io.rutile.backup.kms.CloudKms;
import io.rutile.backup.storage.StorageException;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.crypt.Kms;
import io.rutile.engine.crypt.KmsException;
import io.rutile.engine.crypt.MasterKey;
import io.rutile.engine.crypt.MasterKeySettings;
import io.rutile.engine.crypt.MasterKeySource;
import io.rutile.engine.crypt.WrappedKey;
import io.rutile.proto.encryptionpb.EncryptedContent;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Seals (encrypts) a log backup's data key with a master key, in the envelope format that TiKV and
 * BR use. It caches the keys that a KMS has provided, so that a running task survives an outage and
 * a restore does not call the KMS for every file. Thread-safe.
 */
public final class SealedKeys {
  private static final Logger LOG = LoggerFactory.getLogger(SealedKeys.class);
  private static final String METHOD = "method";
  private static final String NONCE = "iv";
  private static final String TAG = "aes_gcm_tag";
  private static final String KMS_VENDOR = "kms_vendor";
  private static final String KMS_CIPHERTEXT = "kms_ciphertext_key";

  /** A Rutile extension, which TiKV and BR ignore. */
  private static final String KMS_KEY_VERSION = "kms_key_version";

  private static final ByteString AES_GCM = ByteString.copyFromUtf8("aes256-gcm");
  private static final int MAX_KMS_SOURCES = 16;

  private final Kms.Connector connector;

  /**
   * The cached KMS keys, oldest first. The settings include the credentials, so a caller cannot get
   * another caller's keys.
   */
  private final SequencedMap<MasterKeySettings, Optional<MasterKeySource>> kmsSources =
      new LinkedHashMap<>();

  public SealedKeys() {
    this(CloudKms::new);
  }

  SealedKeys(Kms.Connector connector) {
    this.connector = connector;
  }

  /** Forgets all keys and credentials. */
  public synchronized void clear() {
    kmsSources.clear();
  }

  /**
   * Picks up rotations of the KMS keys. A key that its KMS now rejects is dropped, because data
   * sealed with it might never be decrypted.
   */
  synchronized void refresh() {
    kmsSources
        .values()
        .removeIf(source -> source.filter(SealedKeys::refreshAndCheckUsable).isEmpty());
  }

  private static boolean refreshAndCheckUsable(MasterKeySource source) {
    try {
      source.refresh();
      return true;
    } catch (KmsException e) {
      LOG.atWarn()
          .addKeyValue("err", e.getMessage())
          .log("failed to follow KMS key rotation for log backup");
      return e.kind() != KmsException.Kind.REFUSED;
    }
  }

  /** Seals with the first usable master key. */
  EncryptedContent seal(
      ByteString dataKey, List<io.rutile.proto.encryptionpb.MasterKey> masterKeys) {
    MasterKey master =
        tryMasterKeys(masterKeys, source -> Optional.of(source.sealingKey()))
            .orElseThrow(() -> StorageException.invalidRequest("the log needs a master key"));
    ByteString sealed = ByteString.copyFrom(master.seal(dataKey.toByteArray()));
    int tagOffset = MasterKey.NONCE_BYTES + dataKey.size();
    EncryptedContent.Builder envelope =
        EncryptedContent.newBuilder()
            .putMetadata(METHOD, AES_GCM)
            .putMetadata(NONCE, sealed.substring(0, MasterKey.NONCE_BYTES))
            .putMetadata(TAG, sealed.substring(tagOffset))
            .setContent(sealed.substring(MasterKey.NONCE_BYTES, tagOffset));
    WrappedKey wrapped = master.wrapped();
    if (wrapped != null) {
      envelope
          .putMetadata(KMS_VENDOR, ByteString.copyFromUtf8(wrapped.vendor()))
          .putMetadata(KMS_CIPHERTEXT, ByteString.copyFrom(wrapped.ciphertext()));
      if (!wrapped.keyVersion().isEmpty()) {
        envelope.putMetadata(KMS_KEY_VERSION, ByteString.copyFromUtf8(wrapped.keyVersion()));
      }
    }
    return envelope.build();
  }

  ByteString open(
      List<EncryptedContent> copies, List<io.rutile.proto.encryptionpb.MasterKey> masterKeys) {
    return tryMasterKeys(
            masterKeys,
            source -> copies.stream().flatMap(copy -> open(copy, source).stream()).findFirst())
        .map(ByteString::copyFrom)
        .orElseThrow(() ->
            StorageException.invalidRequest("the log is encrypted with a different master key"));
  }

  private static Optional<byte[]> open(EncryptedContent copy, MasterKeySource source) {
    ByteString sealed = field(copy, NONCE).concat(copy.getContent()).concat(field(copy, TAG));
    return source.unsealingKey(wrappedKey(copy)).flatMap(key -> key.open(sealed.toByteArray()));
  }

  private static @Nullable WrappedKey wrappedKey(EncryptedContent copy) {
    if (!copy.containsMetadata(KMS_VENDOR)) {
      return null;
    }
    // TiKV has two clients for Google Cloud KMS, and each writes its own name.
    String vendor = field(copy, KMS_VENDOR).toStringUtf8();
    return new WrappedKey(
        vendor.equals("gcp_v2") ? "gcp" : vendor,
        field(copy, KMS_CIPHERTEXT).toByteArray(),
        field(copy, KMS_KEY_VERSION).toStringUtf8());
  }

  private static ByteString field(EncryptedContent copy, String name) {
    return copy.getMetadataOrDefault(name, ByteString.EMPTY);
  }

  /**
   * Tries each master key in order and returns the first result, or empty if all keys are usable
   * but none gives a result.
   *
   * @throws StorageException if there is no result and some master key was unusable
   */
  private <T> Optional<T> tryMasterKeys(
      List<io.rutile.proto.encryptionpb.MasterKey> masterKeys,
      Function<MasterKeySource, Optional<T>> attempt) {
    if (masterKeys.isEmpty()) {
      throw StorageException.invalidRequest("the log needs a master key: none was given");
    }
    List<RuntimeException> failures = new ArrayList<>();
    for (io.rutile.proto.encryptionpb.MasterKey key : masterKeys) {
      try {
        Optional<T> result = source(MasterKeyMessages.toSettings(key)).flatMap(attempt);
        if (result.isPresent()) {
          return result;
        }
      } catch (EngineException | KmsException | IllegalArgumentException e) {
        failures.add(e);
      }
    }
    if (failures.isEmpty()) {
      return Optional.empty();
    }
    String message =
        "the log needs a master key: "
            + failures.stream().map(Throwable::getMessage).collect(Collectors.joining("; "));
    throw failures.stream()
        .filter(e -> e instanceof KmsException kms && kms.kind() == KmsException.Kind.UNAVAILABLE)
        .findFirst()
        .map(outage -> StorageException.transientFailure(message, outage))
        .orElseGet(() -> StorageException.invalidRequest(message));
  }

  /** Opens a master key. A key file is not cached, since it may be replaced. */
  private Optional<MasterKeySource> source(MasterKeySettings settings) {
    return settings.type().equals(MasterKeySettings.KMS)
        ? kmsSource(settings)
        : settings.open(connector);
  }

  private synchronized Optional<MasterKeySource> kmsSource(MasterKeySettings settings) {
    Optional<MasterKeySource> source =
        kmsSources.computeIfAbsent(settings, _ -> settings.open(connector));
    if (kmsSources.size() > MAX_KMS_SOURCES) {
      kmsSources.pollFirstEntry();
    }
    return source;
  }
}
