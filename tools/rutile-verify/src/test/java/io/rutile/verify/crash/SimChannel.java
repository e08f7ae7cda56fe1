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
  public int read(ByteBuffer dst) {
    int read = read(dst, position);
    position += Math.max(0, read);
    return read;
  }

  @Override
  public int read(ByteBuffer dst, long filePosition) {
    return file.read(dst, Math.toIntExact(filePosition));
  }

  @Override
  public int write(ByteBuffer src) {
    int written = write(src, position);
    position += written;
    return written;
  }

  @Override
  public int write(ByteBuffer src, long filePosition) {
    int length = src.remaining();
    observer.write(path, "write", () -> file.write(src, Math.toIntExact(filePosition)));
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
  public FileChannel position(long filePosition) {
    position = filePosition;
    return this;
  }

  @Override
  public long size() {
    return file.size();
  }

  @Override
  protected void implCloseChannel() {}

  @Override
  public long read(ByteBuffer[] dst, int offset, int length) {
    throw new UnsupportedOperationException();
  }

  @Override
  public long write(ByteBuffer[] src, int offset, int length) {
    throw new UnsupportedOperationException();
  }

  @Override
  public long transferTo(long filePosition, long count, WritableByteChannel target) {
    throw new UnsupportedOperationException();
  }

  @Override
  public long transferFrom(ReadableByteChannel source, long filePosition, long count) {
    throw new UnsupportedOperationException();
  }

  @Override
  public MappedByteBuffer map(MapMode mode, long filePosition, long size) {
    throw new UnsupportedOperationException();
  }

  @Override
  public FileLock lock(long filePosition, long size, boolean shared) {
    throw new UnsupportedOperationException();
  }

  @Override
  public FileLock tryLock(long filePosition, long size, boolean shared) {
    throw new UnsupportedOperationException();
  }
}
