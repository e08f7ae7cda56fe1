package io.rutile.verify.crash;

import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;

/** An open file or directory of {@link SimFiles}. */
final class SimChannel extends FileChannel {
  private final SimFile file;
  private final Path path;
  private final SimFiles.Observer observer;
  private final Runnable sync;
  private long position;

  SimChannel(SimFile file, Path path, SimFiles.Observer observer, Runnable sync) {
    this.file = file;
    this.path = path;
    this.observer = observer;
    this.sync = sync;
  }

  @Override
  public int read(ByteBuffer into) {
    int read = read(into, position);
    position += Math.max(0, read);
    return read;
  }

  @Override
  public int read(ByteBuffer into, long at) {
    return file.read(into, Math.toIntExact(at));
  }

  @Override
  public int write(ByteBuffer from) {
    int written = write(from, position);
    position += written;
    return written;
  }

  @Override
  public int write(ByteBuffer from, long at) {
    int length = from.remaining();
    observer.write(path, "write", () -> file.write(from, Math.toIntExact(at)));
    return length;
  }

  @Override
  public FileChannel truncate(long size) {
    observer.write(path, "truncate", () -> file.truncate(Math.toIntExact(size)));
    return this;
  }

  @Override
  public void force(boolean metadata) {
    observer.write(path, "sync", sync);
  }

  @Override
  public long position() {
    return position;
  }

  @Override
  public FileChannel position(long at) {
    position = at;
    return this;
  }

  @Override
  public long size() {
    return file.size();
  }

  @Override
  protected void implCloseChannel() {}

  @Override
  public long read(ByteBuffer[] into, int offset, int length) {
    throw new UnsupportedOperationException();
  }

  @Override
  public long write(ByteBuffer[] from, int offset, int length) {
    throw new UnsupportedOperationException();
  }

  @Override
  public long transferTo(long at, long count, WritableByteChannel target) {
    throw new UnsupportedOperationException();
  }

  @Override
  public long transferFrom(ReadableByteChannel source, long at, long count) {
    throw new UnsupportedOperationException();
  }

  @Override
  public MappedByteBuffer map(MapMode mode, long at, long size) {
    throw new UnsupportedOperationException();
  }

  @Override
  public FileLock lock(long at, long size, boolean shared) {
    throw new UnsupportedOperationException();
  }

  @Override
  public FileLock tryLock(long at, long size, boolean shared) {
    throw new UnsupportedOperationException();
  }
}
