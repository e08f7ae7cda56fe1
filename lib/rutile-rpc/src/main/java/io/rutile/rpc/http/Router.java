package io.rutile.rpc.http;

import io.rutile.rpc.access.Right;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Routes requests by method and path. {@code {name}} matches one path segment and passes it to the
 * handler; a final {@code {name...}} matches the rest of the path. A literal segment takes
 * precedence over a parameter. HEAD requests go to the GET handler.
 *
 * <p>Routes are added before the server starts. After that the router is immutable and thread-safe.
 */
public final class Router {
  private static final Logger LOG = LoggerFactory.getLogger(Router.class);

  private final Node root = new Node();
  private final Set<String> anyCertificatePaths = new HashSet<>();
  private final Map<Node, Right> readRights = new HashMap<>();
  private final Middleware middleware;

  /** Wraps every handler, for example to time it. */
  @FunctionalInterface
  public interface Middleware {
    HttpHandler wrap(String method, String path, HttpHandler handler);
  }

  public Router() {
    this((method, path, handler) -> handler);
  }

  public Router(Middleware middleware) {
    this.middleware = middleware;
  }

  public Router get(String path, HttpHandler handler) {
    return route("GET", path, handler);
  }

  /** Adds a GET route that is exempt from the check of allowed certificate names. */
  public Router getAllowingAnyCertificate(String path, HttpHandler handler) {
    get(path, handler);
    anyCertificatePaths.add(path);
    return this;
  }

  /** Whether this request is exempt from the check of allowed certificate names. */
  boolean allowsAnyCertificate(HttpRequest request) {
    return request.method().equals("GET") && anyCertificatePaths.contains(request.path());
  }

  /**
   * Lets callers with {@code right} GET these paths, which must already have routes. With access
   * control on, every other request needs {@link Right#ADMIN}.
   */
  public Router allow(Right right, String... paths) {
    for (String path : paths) {
      Node node = find(root, segments(path), 0, new ArrayList<>());
      if (node == null) {
        throw new IllegalArgumentException("no route for " + path);
      }
      readRights.put(node, right);
    }
    return this;
  }

  Right rightOf(HttpRequest request) {
    boolean isRead = request.method().equals("GET") || request.method().equals("HEAD");
    Node node = isRead ? find(root, segments(request.path()), 0, new ArrayList<>()) : null;
    return readRights.getOrDefault(node, Right.ADMIN);
  }

  public Router post(String path, HttpHandler handler) {
    return route("POST", path, handler);
  }

  public Router put(String path, HttpHandler handler) {
    return route("PUT", path, handler);
  }

  public Router delete(String path, HttpHandler handler) {
    return route("DELETE", path, handler);
  }

  /**
   * @throws IllegalArgumentException when the path has a handler for this method already
   */
  public Router route(String method, String path, HttpHandler handler) {
    Node node = root;
    List<String> names = new ArrayList<>();
    for (String segment : segments(path)) {
      boolean isParameter = segment.startsWith("{") && segment.endsWith("}");
      if (!isParameter) {
        node = node.literal.computeIfAbsent(segment, ignored -> new Node());
        continue;
      }
      boolean isRest = segment.endsWith("...}");
      names.add(segment.substring(1, segment.length() - (isRest ? 4 : 1)));
      node = isRest ? node.restNode() : node.parameterNode();
    }
    if (node.routes.putIfAbsent(
            method, new Route(middleware.wrap(method, path, handler), List.copyOf(names)))
        != null) {
      throw new IllegalArgumentException("two handlers for " + method + " " + path);
    }
    return this;
  }

  /** Every route as {@code METHOD /path}, sorted, with parameters shown as {@code {}}. */
  public List<String> describe() {
    TreeSet<String> all = new TreeSet<>();
    describe(root, "", all);
    return List.copyOf(all);
  }

  /** Runs the request's handler, and turns any exception into an error response. */
  public HttpResponse handle(HttpRequest request) {
    // Proxying handlers append the target to a server's URL. Without a leading slash, it could
    // change the host.
    String target = request.header(HttpRequest.TARGET);
    if (target != null && !target.startsWith("/")) {
      return HttpResponse.text(400, "the request target must start with /");
    }
    try {
      List<String> values = new ArrayList<>();
      Node node = find(root, segments(request.path()), 0, values);
      if (node == null) {
        return HttpResponse.text(404, "404 page not found");
      }
      Route route = node.routes.get(request.method().equals("HEAD") ? "GET" : request.method());
      if (route == null) {
        return HttpResponse.text(405, request.method() + " is not allowed here")
            .withHeader("allow", String.join(", ", new TreeSet<>(node.routes.keySet())));
      }
      Map<String, String> parameters = new HashMap<>();
      for (int i = 0; i < values.size(); i++) {
        parameters.put(route.names.get(i), values.get(i));
      }
      return route.handler.handle(request.withPathParameters(parameters));
    } catch (HttpException e) {
      return HttpResponse.text(e.status(), errorMessage(e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return HttpResponse.text(503, "the server is shutting down");
    } catch (Exception e) {
      LOG.atWarn()
          .addKeyValue("method", request.method())
          .addKeyValue("path", request.path())
          .setCause(e)
          .log("HTTP request failed");
      return HttpResponse.text(500, errorMessage(e));
    }
  }

  private static @Nullable Node find(
      Node node, List<String> segments, int index, List<String> values) {
    if (index == segments.size()) {
      return node.routes.isEmpty() ? null : node;
    }
    String segment = segments.get(index);
    Node literal = node.literal.get(segment);
    if (literal != null) {
      Node found = find(literal, segments, index + 1, values);
      if (found != null) {
        return found;
      }
    }
    Node parameter = node.parameter;
    if (parameter != null) {
      values.add(segment);
      Node found = find(parameter, segments, index + 1, values);
      if (found != null) {
        return found;
      }
      values.removeLast();
    }
    if (node.rest != null) {
      values.add(String.join("/", segments.subList(index, segments.size())));
      return node.rest;
    }
    return null;
  }

  private static void describe(Node node, String path, TreeSet<String> routes) {
    node.routes.keySet().forEach(m -> routes.add(m + " " + (path.isEmpty() ? "/" : path)));
    node.literal.forEach((segment, child) -> describe(child, path + "/" + segment, routes));
    if (node.parameter != null) {
      describe(node.parameter, path + "/{}", routes);
    }
    if (node.rest != null) {
      describe(node.rest, path + "/{...}", routes);
    }
  }

  private static List<String> segments(String path) {
    List<String> segments = new ArrayList<>();
    int index = 0;
    while (index < path.length()) {
      int end = path.indexOf('/', index);
      end = end < 0 ? path.length() : end;
      if (end > index) {
        segments.add(path.substring(index, end));
      }
      index = end + 1;
    }
    return segments;
  }

  private static String errorMessage(Exception e) {
    String message = e.getMessage();
    return message == null ? e.toString() : message;
  }

  private record Route(HttpHandler handler, List<String> names) {}

  private static final class Node {
    final Map<String, Node> literal = new TreeMap<>();
    final Map<String, Route> routes = new HashMap<>();
    @Nullable Node parameter;
    @Nullable Node rest;

    Node parameterNode() {
      Node node = parameter == null ? new Node() : parameter;
      parameter = node;
      return node;
    }

    Node restNode() {
      Node node = rest == null ? new Node() : rest;
      rest = node;
      return node;
    }
  }
}
