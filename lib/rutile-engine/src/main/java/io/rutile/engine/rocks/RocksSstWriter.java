package io.rutile.engine.rocks;

import io.rutile.base.text.Causes;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.SstCompression;
import io.rutile.engine.api.SstWriter;
import io.rutile.engine.handle.UseGate;
import io.rutile.engine.rocks.ffi.NativeObjects;
import io.rutile.engine.rocks.ffi.RocksErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.EnvOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileWriter;

/** Writes an SST file with the options of its column family. Owned by one thread. */
final class RocksSstWriter extends NativeChild implements SstWriter {
  private final Path file;
  private final EnvOptions environment = new EnvOptions();
  private final Options options;
  private final CompressionOptions compressionOptions = new CompressionOptions();
  private final SstFileWriter writer;
  private long count;
  private boolean finished;

  RocksSstWriter(
      RocksKvEngine engine,
      DBOptions dbOptions,
      ColumnFamilyOptions cfOptions,
      Path file,
      SstCompression compression) {
    super(engine, new UseGate("the writer of " + file, 1));
    this.file = file;
    this.options = new Options(dbOptions, cfOptions);
    setCompression(compression);
    // Otherwise finish() syncs the whole file at once, and the Raft log's syncs wait behind it.
    environment.setBytesPerSync(dbOptions.bytesPerSync());
    this.writer = new SstFileWriter(environment, options);
    try {
      writer.open(file.toString());
    } catch (RocksDBException e) {
      closeNow();
      throw RocksErrors.translate(file.toString(), e);
    }
  }

  private void setCompression(SstCompression compression) {
    CompressionType type =
        switch (compression.type()) {
          case CF_DEFAULT -> null;
          case LZ4 -> CompressionType.LZ4_COMPRESSION;
          case SNAPPY -> CompressionType.SNAPPY_COMPRESSION;
          case ZSTD -> CompressionType.ZSTD_COMPRESSION;
        };
    if (type != null) {
      options
          .setCompressionPerLevel(List.of())
          .setBottommostCompressionType(CompressionType.DISABLE_COMPRESSION_OPTION)
          .setCompressionType(type);
      if (compression.level() != 0) {
        compressionOptions.setLevel(compression.level());
        options.setCompressionOptions(compressionOptions);
      }
    }
  }

  @Override
  public void put(byte[] key, byte[] value) {
    int slot = gate().enter();
    try {
      requireUnfinished();
      writer.put(key, value);
      count++;
    } catch (RocksDBException e) {
      throw RocksErrors.translate(file.toString(), e);
    } finally {
      gate().exit(slot);
    }
  }

  @Override
  public void delete(byte[] key) {
    int slot = gate().enter();
    try {
      requireUnfinished();
      writer.delete(key);
      count++;
    } catch (RocksDBException e) {
      throw RocksErrors.translate(file.toString(), e);
    } finally {
      gate().exit(slot);
    }
  }

  @Override
  public long finish() {
    int slot = gate().enter();
    try {
      requireUnfinished();
      if (count == 0) {
        return 0;
      }
      writer.finish();
      finished = true;
      return writer.fileSize();
    } catch (RocksDBException e) {
      throw RocksErrors.translate(file.toString(), e);
    } finally {
      gate().exit(slot);
    }
  }

  @Override
  void free() {
    NativeObjects.closeAll(List.of(writer, options, compressionOptions, environment));
    if (!finished) {
      try {
        Files.deleteIfExists(file);
      } catch (IOException e) {
        throw new EngineException(
            EngineException.Kind.IO, file + ": " + Causes.describe(e, file), e);
      }
    }
  }

  private void requireUnfinished() {
    if (finished) {
      throw new EngineException(EngineException.Kind.CLOSED, file + " is already finished");
    }
  }
}
