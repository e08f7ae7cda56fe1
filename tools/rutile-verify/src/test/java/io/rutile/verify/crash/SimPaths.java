package io.rutile.verify.crash;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.WatchService;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.util.Arrays;
import java.util.Set;

/**
 * The file system behind the paths of {@link SimFiles}. Path syntax is delegated to the platform's
 * paths.
 */
final class SimPaths extends FileSystem {
  private final SimFiles files;

  SimPaths(SimFiles files) {
    this.files = files;
  }

  private record PathHandler(SimPaths paths, Path delegate) implements InvocationHandler {
    @Override
    public Object invoke(Object path, Method method, Object[] arguments) throws Throwable {
      if (method.isDefault()) {
        return InvocationHandler.invokeDefault(path, method, arguments);
      }
      return switch (method.getName()) {
        case "getFileSystem" -> paths;
        case "toRealPath" -> path;
        default -> {
          Object[] unwrapped =
              arguments == null ? null : Arrays.stream(arguments).map(SimPaths::unwrap).toArray();
          Object result = method.invoke(delegate, unwrapped);
          yield result instanceof Path other ? paths.wrap(other) : result;
        }
      };
    }
  }

  private Path wrap(Path delegate) {
    return (Path)
        Proxy.newProxyInstance(
            SimPaths.class.getClassLoader(),
            new Class<?>[] {Path.class},
            new PathHandler(this, delegate));
  }

  private static Object unwrap(Object value) {
    return value instanceof Proxy && Proxy.getInvocationHandler(value) instanceof PathHandler name
        ? name.delegate
        : value;
  }

  @Override
  public FileSystemProvider provider() {
    return files;
  }

  @Override
  public Path getPath(String first, String... more) {
    return wrap(Path.of(first, more));
  }

  @Override
  public PathMatcher getPathMatcher(String pattern) {
    PathMatcher matcher = FileSystems.getDefault().getPathMatcher(pattern);
    return path -> matcher.matches((Path) unwrap(path));
  }

  @Override
  public String getSeparator() {
    return "/";
  }

  @Override
  public boolean isOpen() {
    return true;
  }

  @Override
  public boolean isReadOnly() {
    return false;
  }

  @Override
  public void close() {}

  @Override
  public Iterable<Path> getRootDirectories() {
    throw new UnsupportedOperationException();
  }

  @Override
  public Iterable<FileStore> getFileStores() {
    throw new UnsupportedOperationException();
  }

  @Override
  public Set<String> supportedFileAttributeViews() {
    throw new UnsupportedOperationException();
  }

  @Override
  public UserPrincipalLookupService getUserPrincipalLookupService() {
    throw new UnsupportedOperationException();
  }

  @Override
  public WatchService newWatchService() {
    throw new UnsupportedOperationException();
  }
}
