package io.rutile.engine.rocks.ffi;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.rutile.engine.api.EngineException;
import io.rutile.engine.crypt.FileCipher;
import io.rutile.engine.crypt.FileKeys;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SegmentAllocator;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Options;
import org.rocksdb.RocksObject;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Encrypts RocksDB's files. RocksDB's encrypted {@code Env} asks a provider for each file's header
 * and cipher stream. Neither the Java API nor the C API exposes it, but the library exports the C++
 * classes. So this class creates RocksDB's CTR provider, and points it at a copy of its vtable in
 * which upcalls replace the cipher's functions.
 *
 * <p>Vtable slots are found by address. If a slot is missing, or the {@link Platform} is unknown,
 * the engine fails to open; it never falls back to plaintext.
 *
 * <p>The upcalls run on RocksDB's background threads, and on any thread that reads. The JVM
 * attaches a background thread at its first upcall, and cannot detach it once the JVM is exiting:
 * see {@link ExitHandler}.
 *
 * <p>Invariant: no exception leaves an upcall, since that would end the process.
 */
// This class exists to call C++. Upcalls are found by name and have fixed signatures.
@SuppressWarnings({"restricted", "UnusedMethod", "UnusedVariable"})
public final class EncryptedEnvironment {
  private static final Logger LOG = LoggerFactory.getLogger(EncryptedEnvironment.class);

  private static final String STREAM = "_ZTVN7rocksdb15CTRCipherStreamE";
  private static final int STREAM_FUNCTIONS = 10;
  private static final String STREAM_FREE = "_ZN7rocksdb15CTRCipherStreamD0Ev";
  private static final String STREAM_ENCRYPT = "_ZN7rocksdb23BlockAccessCipherStream7EncryptEmPcm";
  private static final String STREAM_DECRYPT = "_ZN7rocksdb23BlockAccessCipherStream7DecryptEmPcm";

  private static final String PROVIDER = "_ZTVN7rocksdb21CTREncryptionProviderE";
  private static final int PROVIDER_FUNCTIONS = 28;
  private static final String STRING = "RKNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEE";
  private static final String PREPARE =
      "_ZN7rocksdb12Configurable14PrepareOptionsERKNS_13ConfigOptionsE";
  private static final String VALIDATE =
      "_ZNK7rocksdb12Configurable15ValidateOptionsERKNS_9DBOptionsERKNS_19ColumnFamilyOptionsE";
  private static final String NEW_PREFIX =
      "_ZNK7rocksdb21CTREncryptionProvider15CreateNewPrefixE" + STRING + "Pcm";
  private static final String NEW_STREAM =
      "_ZN7rocksdb21CTREncryptionProvider18CreateCipherStreamE"
          + STRING
          + "RKNS_10EnvOptionsERNS_5SliceEPSt10unique_ptrINS_23BlockAccessCipherStreamE"
          + "St14default_deleteISF_EE";
  private static final String MAKE_PROVIDER =
      "_ZN7rocksdb18EncryptionProvider14NewCTRProviderERKSt10shared_ptrINS_11BlockCipherEE";
  private static final String MAKE_ENVIRONMENT =
      "_ZN7rocksdb15NewEncryptedEnvEPNS_3EnvERKSt10shared_ptrINS_18EncryptionProviderEE";

  /** A vtable starts with two words that are not functions; objects point just past them. */
  private static final long VTABLE_HEADER_BYTES = 2 * Long.BYTES;

  private static final byte OK = 0;
  private static final byte CORRUPTION = 2;
  private static final byte IO_ERROR = 5;

  private static final int CHUNK_BYTES = 64 << 10;
  private static final ThreadLocal<byte[]> CHUNKS =
      ThreadLocal.withInitial(() -> new byte[CHUNK_BYTES]);

  private static final MemorySegment MEMORY = MemorySegment.NULL.reinterpret(Long.MAX_VALUE);

  private static final MethodHandle SET_ENVIRONMENT =
      downcall(Symbols.find("rocksdb_options_set_env"), null, 2);

  private final Platform platform;
  private final FileKeys keys;
  private final Map<Long, FileCipher> streams = new ConcurrentHashMap<>();
  private final MethodHandle allocate = downcall(libc("malloc"), JAVA_LONG, 1);
  private final MethodHandle free = downcall(libc("free"), null, 1);
  private final long streamVtable;
  private final long environment;

  private EncryptedEnvironment(Platform platform, FileKeys keys) {
    this.platform = platform;
    this.keys = keys;
    this.streamVtable =
        copyVtable(
            STREAM,
            STREAM_FUNCTIONS,
            Map.of(
                STREAM_FREE, upcall("freeStream", null, 1),
                STREAM_ENCRYPT, statusUpcall("applyCipher", 5),
                STREAM_DECRYPT, statusUpcall("applyCipher", 5)));
    try {
      this.environment = createEnvironment();
    } catch (EngineException e) {
      throw e;
    } catch (Throwable e) {
      throw Symbols.failure(e);
    }
  }

  /**
   * @throws EngineException on a platform or RocksDB version whose vtables were not audited
   */
  public static EncryptedEnvironment of(FileKeys keys) {
    Platform platform = Platform.requireForEncryption();
    if (!RocksLibrary.version().equals(RocksLibrary.AUDITED_VERSION)) {
      throw new EngineException(
          EngineException.Kind.INVALID_ARGUMENT,
          "encryption at rest needs RocksDB "
              + RocksLibrary.AUDITED_VERSION
              + ", but the loaded library is "
              + RocksLibrary.version());
    }
    return new EncryptedEnvironment(platform, keys);
  }

  /** Returns new options that use the environment. A null environment means unencrypted files. */
  public static Options options(@Nullable EncryptedEnvironment environment) {
    Options options = new Options();
    if (environment != null) {
      environment.applyTo(options);
    }
    return options;
  }

  /** Makes databases, SST writers and SST readers with these options use encrypted files. */
  public void applyTo(RocksObject options) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment wrapped = arena.allocate(2L * Long.BYTES);
      wrapped.set(JAVA_LONG, 0, environment);
      SET_ENVIRONMENT.invokeExact(options.getNativeHandle(), wrapped.address());
    } catch (Throwable e) {
      throw Symbols.failure(e);
    }
  }

  /** The environment lives as long as the process, as RocksDB's own does. */
  private long createEnvironment() throws Throwable {
    MemorySegment noCipher = Arena.global().allocate(JAVA_LONG, 2);
    MemorySegment provider =
        (MemorySegment)
            downcall(Symbols.find(MAKE_PROVIDER), IndirectResults.PADDED, 1)
                .invokeExact((SegmentAllocator) Arena.global(), noCipher.address());
    long object = provider.get(JAVA_LONG, 0);
    MEMORY.set(
        JAVA_LONG,
        object,
        copyVtable(
            PROVIDER,
            PROVIDER_FUNCTIONS,
            Map.of(
                PREPARE, statusUpcall("acceptOptions", 3),
                VALIDATE, statusUpcall("acceptOptions", 4),
                NEW_PREFIX, statusUpcall("createHeader", 5),
                NEW_STREAM, statusUpcall("createStream", 6))));
    long defaultEnv =
        (long) downcall(Symbols.find("rocksdb_create_default_env"), JAVA_LONG, 0).invokeExact();
    return (long)
        downcall(Symbols.find(MAKE_ENVIRONMENT), JAVA_LONG, 2)
            .invokeExact(MEMORY.get(JAVA_LONG, defaultEnv), provider.address());
  }

  // RocksDB calls the functions below. Those that return a Status take its address first.

  /** Replaces the provider's own checks, which would fail because it has no cipher. */
  private long acceptOptions(long status, long provider, long options) {
    return runAndSetStatus(status, 0, () -> {});
  }

  private long acceptOptions(long status, long provider, long database, long cfOptions) {
    return runAndSetStatus(status, 0, () -> {});
  }

  /** Writes a new file's header. */
  private long createHeader(long status, long provider, long name, long header, long length) {
    return runAndSetStatus(
        status,
        name,
        () -> {
          byte[] bytes = keys.newHeader();
          if (bytes.length != length) {
            throw new IllegalStateException(
                "unexpected encryption header length: " + length + " bytes");
          }
          MemorySegment.copy(bytes, 0, MEMORY, JAVA_BYTE, header, bytes.length);
        });
  }

  /** Creates the cipher stream for a file with this header. */
  private long createStream(
      long status, long provider, long name, long options, long header, long result) {
    return runAndSetStatus(
        status,
        name,
        () -> {
          byte[] bytes = new byte[(int) MEMORY.get(JAVA_LONG, header + Long.BYTES)];
          MemorySegment.copy(
              MEMORY, JAVA_BYTE, MEMORY.get(JAVA_LONG, header), bytes, 0, bytes.length);
          FileCipher cipher = keys.cipher(bytes);
          long stream = allocate();
          MEMORY.set(JAVA_LONG, stream, streamVtable);
          streams.put(stream, cipher);
          MEMORY.set(JAVA_LONG, result, stream);
        });
  }

  private long allocate() {
    try {
      return (long) allocate.invokeExact((long) Long.BYTES);
    } catch (Throwable e) {
      throw Symbols.failure(e);
    }
  }

  /** Encrypts or decrypts a range of a file in place. */
  private long applyCipher(long status, long stream, long position, long data, long length) {
    return runAndSetStatus(
        status,
        0,
        () -> {
          FileCipher cipher = Objects.requireNonNull(streams.get(stream));
          byte[] chunk = CHUNKS.get();
          for (long done = 0; done < length; done += chunk.length) {
            int size = (int) Math.min(chunk.length, length - done);
            MemorySegment.copy(MEMORY, JAVA_BYTE, data + done, chunk, 0, size);
            cipher.apply(position + done, chunk, 0, size);
            MemorySegment.copy(chunk, 0, MEMORY, JAVA_BYTE, data + done, size);
          }
        });
  }

  private void freeStream(long stream) {
    try {
      streams.remove(stream);
      free.invokeExact(stream);
    } catch (Throwable e) {
      LOG.error("failed to free a cipher stream", e);
    }
  }

  private static long runAndSetStatus(long status, long name, Runnable work) {
    MEMORY.set(JAVA_LONG, status, 0);
    MEMORY.set(JAVA_LONG, status + Long.BYTES, 0);
    try {
      work.run();
      MEMORY.set(JAVA_BYTE, status, OK);
    } catch (EngineException e) {
      LOG.atError()
          .addKeyValue("path", readStdString(name))
          .addKeyValue("err", e.getMessage())
          .log("failed to open encrypted file");
      MEMORY.set(
          JAVA_BYTE, status, e.kind() == EngineException.Kind.CORRUPTION ? CORRUPTION : IO_ERROR);
    } catch (Throwable e) {
      LOG.atError()
          .addKeyValue("path", readStdString(name))
          .setCause(e)
          .log("failed to encrypt or decrypt file");
      MEMORY.set(JAVA_BYTE, status, IO_ERROR);
    }
    return status;
  }

  /** Reads the {@code std::string} at an address. */
  private static String readStdString(long string) {
    if (string == 0) {
      return "unknown";
    }
    byte[] bytes = new byte[(int) MEMORY.get(JAVA_LONG, string + Long.BYTES)];
    MemorySegment.copy(MEMORY, JAVA_BYTE, MEMORY.get(JAVA_LONG, string), bytes, 0, bytes.length);
    return new String(bytes, StandardCharsets.UTF_8);
  }

  /** Copies a vtable, replacing some functions. Returns the pointer to store in objects. */
  private static long copyVtable(String name, int functions, Map<String, Long> replacements) {
    long original = Symbols.find(name).address();
    MemorySegment copy = Arena.global().allocate((long) functions * Long.BYTES, Long.BYTES);
    MemorySegment.copy(MEMORY, original, copy, 0, copy.byteSize());
    replacements.forEach((function, replacement) -> {
      long address = Symbols.find(function).address();
      long offset = VTABLE_HEADER_BYTES;
      while (copy.get(JAVA_LONG, offset) != address) {
        offset += Long.BYTES;
        if (offset == copy.byteSize()) {
          throw new IllegalStateException("the RocksDB library has no " + function + " in " + name);
        }
      }
      copy.set(JAVA_LONG, offset, replacement);
    });
    return copy.address() + VTABLE_HEADER_BYTES;
  }

  private static MemorySegment libc(String name) {
    return Linker.nativeLinker().defaultLookup().findOrThrow(name);
  }

  /** Passes pointers and sizes as longs, to avoid allocating a segment per call. */
  private static MethodHandle downcall(
      MemorySegment function, @Nullable MemoryLayout result, int arguments) {
    return Linker.nativeLinker().downcallHandle(function, descriptor(result, arguments));
  }

  private long statusUpcall(String method, int arguments) {
    return IndirectResults.adaptUpcall(platform, upcall(method, JAVA_LONG, arguments), arguments);
  }

  private long upcall(String method, @Nullable MemoryLayout result, int arguments) {
    FunctionDescriptor descriptor = descriptor(result, arguments);
    try {
      MethodHandle target = MethodHandles.lookup().bind(this, method, descriptor.toMethodType());
      return Linker.nativeLinker().upcallStub(target, descriptor, Arena.global()).address();
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  private static FunctionDescriptor descriptor(@Nullable MemoryLayout result, int arguments) {
    MemoryLayout[] longs = new MemoryLayout[arguments];
    Arrays.fill(longs, JAVA_LONG);
    return result == null ? FunctionDescriptor.ofVoid(longs) : FunctionDescriptor.of(result, longs);
  }
}
