package io.rutile.verify.crash;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.ManualClock;
import io.rutile.base.file.Directories;
import io.rutile.engine.api.DataFiles;
import io.rutile.engine.crypt.Conversion;
import io.rutile.engine.crypt.EncryptedFiles;
import io.rutile.engine.crypt.EncryptionSettings;
import io.rutile.engine.crypt.FakeKms;
import io.rutile.engine.crypt.FileKeys;
import io.rutile.engine.crypt.MasterKeySettings;
import io.rutile.verify.crash.CrashPoints.Crash;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Takes a store's encryption keys through their life cycle, with a crash at one point: encryption
 * is turned on, the data key and the master key rotate (through a KMS too), the cipher changes, and
 * encryption is turned off. In each step the store starts and writes a file. A step that crashes is
 * repeated with the same settings.
 */
final class KeyRotation {
  private static final Duration PERIOD = Duration.ofDays(7);
  private static final MasterKeySettings NONE = MasterKeySettings.NONE;
  private static final Predicate<String> DATA = name -> name.endsWith(".sst");

  private final CrashPoints points = new CrashPoints();
  private final SimFiles disk =
      new SimFiles((path, name, write) -> points.changeFile(0, path, name, write));
  private final Path data = disk.root().resolve("db");
  private final ManualClock clock = new ManualClock(0);
  private final List<Path> acknowledged = new ArrayList<>();
  private final Outage outage;
  private final MasterKeySettings first;
  private final MasterKeySettings second;
  private boolean crashed;

  /**
   * @param secrets the directory for master keys
   */
  KeyRotation(Outage outage, Path secrets) throws IOException {
    this.outage = outage;
    this.first = masterKey(secrets, "a");
    this.second = masterKey(secrets, "b");
    Files.createDirectory(data);
  }

  private static MasterKeySettings masterKey(Path secrets, String digit) throws IOException {
    Path file = Files.writeString(secrets.resolve(digit), digit.repeat(64));
    return MasterKeySettings.file(file.toString());
  }

  /** Returns whether the point was reached. */
  boolean crashAt(int point) throws IOException {
    step("plaintext", NONE, NONE);
    points.arm(point);
    step("aes256-ctr", first, NONE);
    clock.advanceMillis(PERIOD.toMillis());
    step("aes256-ctr", first, NONE);
    step("aes256-ctr", FakeKms.key("a"), first);
    step("aes256-ctr", FakeKms.key("b"), FakeKms.key("a"));
    step("aes256-ctr", first, FakeKms.key("b"));
    step("aes256-ctr", second, first);
    step("aes256-ctr", second, NONE);
    step("aes128-ctr", second, NONE);
    step("plaintext", second, NONE);
    points.disarm();
    step("plaintext", second, NONE);
    step("plaintext", NONE, NONE);
    return crashed;
  }

  /**
   * Runs one step. It ends with a power cut, so that any data that a killed process left unsynced
   * is lost too.
   */
  private void step(String method, MasterKeySettings master, MasterKeySettings previous)
      throws IOException {
    EncryptionSettings settings = new EncryptionSettings(method, PERIOD, master, previous);
    try {
      startAndWrite(settings);
    } catch (Crash e) {
      crashed = true;
      points.disarm();
      outage.inject(disk, disk.root());
      startAndWrite(settings);
    }
    Outage.POWER_CUT.inject(disk, disk.root());
  }

  private void startAndWrite(EncryptionSettings settings) throws IOException {
    FileKeys keys =
        settings.openKeys(disk.root(), Conversion.keysInUse(data, DATA), new FakeKms(), clock);
    if (keys != null) {
      Conversion.run(data, DATA, keys, settings.isEnabled());
    }
    DataFiles files = settings.isEnabled() ? new EncryptedFiles(keys) : DataFiles.PLAIN;
    for (Path file : acknowledged) {
      try (InputStream in = files.read(file)) {
        assertThat(in.readAllBytes()).as("%s", file).isEqualTo(contents(file));
      }
    }
    Path file = data.resolve(acknowledged.size() + ".sst");
    try (OutputStream out = files.write(file)) {
      out.write(contents(file));
    }
    try (FileChannel written = FileChannel.open(file, StandardOpenOption.WRITE)) {
      written.force(true);
    }
    Directories.force(data);
    acknowledged.add(file);
  }

  private static byte[] contents(Path file) {
    return ("the contents of " + file).getBytes(UTF_8);
  }
}
