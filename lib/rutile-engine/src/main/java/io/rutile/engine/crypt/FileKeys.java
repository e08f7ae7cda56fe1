package io.rutile.engine.crypt;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Randoms;
import io.rutile.base.clock.Timers;
import io.rutile.engine.api.EngineException;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import javax.crypto.spec.SecretKeySpec;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the data keys that encrypt a store's files. Each new file uses the newest key. Keys are
 * rotated periodically, and existing files keep the key that they were written with. On disk, the
 * data keys are sealed (encrypted and authenticated) with the master key. Thread-safe.
 *
 * <p>Data keys are never deleted, even when encryption is turned off: no search can prove that a
 * key is unused, since its files may be on a disk that is not mounted.
 *
 * <p>The master key stays in memory, so a KMS outage does not affect a running store.
 */
public final class FileKeys {
  /** The length of an encrypted file's header. */
  public static final int HEADER_BYTES = EncryptionHeader.BYTES;

  private static final Logger LOG = LoggerFactory.getLogger(FileKeys.class);
  private static final String FILE = "encryption.keys";

  private final KeyFile file;
  private final MasterKeySource source;
  private final DataCipher method;
  private final Duration rotation;
  private final Clock clock;
  private final SecureRandom random = Randoms.secure();
  private final Map<Long, SecretKeySpec> keys = new ConcurrentHashMap<>();
  private final List<KeyFile.Entry> entries; // guarded by this
  private MasterKey master; // guarded by this
  private boolean rewrapStopped; // guarded by this

  private FileKeys(
      KeyFile file,
      MasterKeySource source,
      Unsealed contents,
      DataCipher method,
      Duration rotation,
      Clock clock) {
    this.file = file;
    this.source = source;
    this.master = contents.master();
    this.method = method;
    this.rotation = rotation;
    this.clock = clock;
    this.entries = contents.entries();
    entries.forEach(this::cacheKey);
  }

  /** Whether the store in that directory has a key file, that is, was ever encrypted. */
  public static boolean hasKeyFile(Path directory) {
    return new KeyFile(fileIn(directory)).readSealed().isPresent();
  }

  public static boolean isEncrypted(Path file) throws IOException {
    return EncryptionHeader.isValid(EncryptionHeader.read(file));
  }

  static Path fileIn(Path directory) {
    return directory.resolve(FILE);
  }

  /**
   * Moves the key file aside if neither master key decrypts it. Called for a store that has no
   * encrypted files and is about to be encrypted under a new master key.
   */
  static void moveAsideIfUndecryptable(
      Path directory,
      MasterKeySource master,
      Optional<? extends MasterKeySource> previous,
      Clock clock) {
    KeyFile file = new KeyFile(fileIn(directory));
    KeyFile.Sealed sealed = file.readSealed().orElse(null);
    List<String> kmsErrors = new ArrayList<>();
    if (sealed == null
        || unseal(sealed, master, kmsErrors).isPresent()
        || previous.flatMap(old -> unseal(sealed, old, kmsErrors)).isPresent()) {
      return;
    }
    // Throws if the KMS rejects every request, in which case the failures above do not prove that
    // another master key sealed the file.
    MasterKey unused = master.sealingKey();
    LOG.atWarn()
        .addKeyValue("path", file.moveAside(clock.wallMillis()))
        .log("moved aside unused data keys that are sealed by another master key");
  }

  /**
   * Opens the keys of the store in that directory. A new store gets its first key on demand.
   *
   * @param previous the old master key, if it is being replaced by {@code master}
   * @param rotation the period after which new files get a new key
   * @throws EngineException of kind INVALID_ARGUMENT if neither master key opens the key file
   * @throws KmsException if a KMS is unavailable; the key file is unchanged then
   */
  public static FileKeys open(
      Path directory,
      MasterKeySource master,
      Optional<? extends MasterKeySource> previous,
      DataCipher method,
      Duration rotation,
      Clock clock) {
    KeyFile file = new KeyFile(fileIn(directory));
    KeyFile.Sealed sealed = file.readSealed().orElse(null);
    if (sealed == null) {
      Unsealed empty = new Unsealed(master.sealingKey(), new ArrayList<>());
      return new FileKeys(file, master, empty, method, rotation, clock);
    }
    List<String> kmsErrors = new ArrayList<>();
    Unsealed current = unseal(sealed, master, kmsErrors).orElse(null);
    if (current != null) {
      file.sync();
      return new FileKeys(file, master, current, method, rotation, clock);
    }
    List<KeyFile.Entry> entries =
        previous
            .flatMap(old -> unseal(sealed, old, kmsErrors))
            .orElseThrow(() -> wrongMasterKey(file, sealed, kmsErrors))
            .entries();
    MasterKey next = master.sealingKey();
    file.write(next, entries);
    return new FileKeys(file, master, new Unsealed(next, entries), method, rotation, clock);
  }

  /**
   * Seals the data keys under the current version of the KMS key, so that older versions can be
   * destroyed. The caller must hold the store's directory lock.
   *
   * @throws KmsException if the KMS does not provide a working key; the key file is unchanged then
   */
  public void rewrap() {
    source.refresh(); // Call the KMS without the lock, because creating a file needs it.
    reseal(source.sealingKey());
  }

  private synchronized void reseal(MasterKey next) {
    WrappedKey wrapped = next.wrapped();
    if (rewrapStopped || wrapped == null || wrapped.hasSameVersion(master.wrapped())) {
      return;
    }
    file.write(next, entries);
    master = next;
    LOG.atInfo()
        .addKeyValue("key_version", wrapped.keyVersion())
        .log("rewrapped data keys with the current KMS key");
  }

  /**
   * Calls {@link #rewrap} now and periodically. Close the result before releasing the directory
   * lock: a late rewrap would drop the data keys that the next owner has added.
   *
   * @param timers dedicated timers, because KMS calls block
   */
  public AutoCloseable followKmsRotation(Timers timers) {
    scheduleRewrap(timers, Duration.ZERO);
    return this::stopRewrapping;
  }

  private synchronized void stopRewrapping() {
    rewrapStopped = true;
  }

  private synchronized void scheduleRewrap(Timers timers, Duration delay) {
    if (!rewrapStopped && master.wrapped() != null) {
      timers.after(delay.toNanos(), () -> rewrapAndReschedule(timers));
    }
  }

  private void rewrapAndReschedule(Timers timers) {
    try {
      rewrap();
    } catch (KmsException | EngineException e) {
      LOG.atWarn()
          .addKeyValue("err", e.getMessage())
          .log("failed to follow KMS key rotation, will retry; keep older key versions enabled");
    } finally {
      scheduleRewrap(timers, MasterKeySource.REFRESH_PERIOD);
    }
  }

  private record Unsealed(MasterKey master, List<KeyFile.Entry> entries) {}

  /**
   * Decrypts the key file. Returns empty if the source does not have the right key.
   *
   * @param kmsErrors collects the error messages if a KMS rejects the request
   */
  private static Optional<Unsealed> unseal(
      KeyFile.Sealed sealed, MasterKeySource source, List<String> kmsErrors) {
    try {
      return source
          .unsealingKey(sealed.wrapped())
          .flatMap(key ->
              key.open(sealed.bytes()).map(plain -> new Unsealed(key, KeyFile.decode(plain))));
    } catch (KmsException e) {
      if (e.kind() != KmsException.Kind.REFUSED) {
        throw e;
      }
      kmsErrors.add(String.valueOf(e.getMessage()));
      return Optional.empty();
    }
  }

  private static EngineException wrongMasterKey(
      KeyFile file, KeyFile.Sealed sealed, List<String> kmsErrors) {
    StringBuilder message =
        new StringBuilder(
            file + ": failed to decrypt with either master-key or previous-master-key");
    WrappedKey wrapped = sealed.wrapped();
    if (wrapped != null) {
      message.append("; it needs a KMS key of vendor ").append(wrapped.vendor());
      if (!wrapped.keyVersion().isEmpty()) {
        message.append(", version ").append(wrapped.keyVersion());
      }
    }
    kmsErrors.forEach(error -> message.append("; ").append(error));
    return new EngineException(EngineException.Kind.INVALID_ARGUMENT, message.toString());
  }

  /**
   * Checks that the data key of an encrypted file is available.
   *
   * @throws EngineException if the key is missing
   */
  void requireKey(long keyId, Path encrypted) {
    if (!keys.containsKey(keyId)) {
      throw new EngineException(
          EngineException.Kind.CORRUPTION,
          encrypted
              + " is encrypted with a data key that is not in "
              + file
              + ": restore this store's own, latest key file");
    }
  }

  public byte[] newHeader() {
    byte[] counter = new byte[FileCipher.BLOCK_BYTES];
    random.nextBytes(counter);
    return EncryptionHeader.of(currentKey(), counter);
  }

  /**
   * The cipher for the file with this header.
   *
   * @throws EngineException if the file is not encrypted, or its key is missing
   */
  public FileCipher cipher(byte[] header) {
    if (!EncryptionHeader.isValid(header)) {
      throw new EngineException(EngineException.Kind.CORRUPTION, "not an encrypted file");
    }
    SecretKeySpec key = keys.get(EncryptionHeader.keyId(header));
    if (key == null) {
      throw new EngineException(
          EngineException.Kind.CORRUPTION,
          "data key " + EncryptionHeader.keyId(header) + " is not in " + file);
    }
    return new FileCipher(key, EncryptionHeader.counter(header));
  }

  private synchronized long currentKey() {
    long now = clock.wallMillis();
    if (entries.isEmpty() || entries.getLast().secret().length != method.keyBytes()) {
      return addKey(now);
    }
    if (now - entries.getLast().createdMillis() >= rotation.toMillis()) {
      try {
        return addKey(now);
      } catch (EngineException e) {
        // On a full disk, failing here would be fatal to RocksDB and to the Raft log.
        LOG.atWarn()
            .addKeyValue("err", e.getMessage())
            .log("failed to rotate the data key, will retry with the next file");
      }
    }
    return entries.getLast().id();
  }

  private long addKey(long now) {
    byte[] secret = new byte[method.keyBytes()];
    random.nextBytes(secret);
    KeyFile.Entry created =
        new KeyFile.Entry(
            entries.isEmpty() ? firstKeyId() : entries.getLast().id() + 1, now, secret);
    List<KeyFile.Entry> next = new ArrayList<>(entries);
    next.add(created);
    file.write(master, next); // persist the key before any file uses it
    entries.add(created);
    cacheKey(created);
    return created.id();
  }

  /** The high bits are random, so another store's key file cannot be mistaken for this one's. */
  private long firstKeyId() {
    return (long) random.nextInt(1, Integer.MAX_VALUE) << Integer.SIZE | 1;
  }

  private void cacheKey(KeyFile.Entry entry) {
    keys.put(entry.id(), new SecretKeySpec(entry.secret(), "AES"));
  }
}
