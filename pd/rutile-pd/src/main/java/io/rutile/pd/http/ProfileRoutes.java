package io.rutile.pd.http;

import io.rutile.base.release.ReleaseVersion;
import io.rutile.dashboard.DashboardFiles;
import io.rutile.dashboard.ProfilePages;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.member.LeaderCycle;
import io.rutile.profiler.JvmReports;
import io.rutile.profiler.ProfileEvent;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import tools.jackson.databind.json.JsonMapper;

/**
 * Profiles of this member, under the pprof paths of TiKV's PD. {@code profile}, {@code allocs} and
 * {@code mutex} return pprof data, or a flame graph to a browser. {@code heap} counts live objects,
 * and {@code goroutine} dumps threads. {@code zip} bundles the object counts, a thread dump and a
 * CPU profile with the settings and the version, for a bug report.
 *
 * <p>Handlers block their virtual thread for the duration of a profile.
 */
public final class ProfileRoutes implements AutoCloseable {
  private static final String PPROF = "/pd/api/v1/debug/pprof/";

  /** The default profile duration, the same as in Go. */
  private static final long DEFAULT_SECONDS = 30;

  private final LeaderCycle cycle;
  private final PdConfig initial;
  private final ProfilePages profiles;

  /**
   * @param initial the startup settings, which the {@code zip} bundle contains when this member is
   *     not the leader
   * @param member the name of this member
   */
  public ProfileRoutes(LeaderCycle cycle, PdConfig initial, String member) {
    this.profiles = new ProfilePages(() -> "PD member " + member);
    this.cycle = cycle;
    this.initial = initial;
  }

  public void addTo(Router router) {
    router
        .get(PPROF + "profile", request -> profile(request, ProfileEvent.CPU))
        .get(PPROF + "allocs", request -> profile(request, ProfileEvent.ALLOCATION))
        .get(PPROF + "mutex", request -> profile(request, ProfileEvent.LOCK))
        .get(PPROF + "heap", this::heap)
        .get(DashboardFiles.ROOT + "/api/profile", request -> profile(request, ProfileEvent.CPU))
        .get(PPROF + "goroutine", request -> HttpResponse.text(200, JvmReports.threads()))
        .get(PPROF + "zip", this::zip);
  }

  private HttpResponse profile(HttpRequest request, ProfileEvent event)
      throws InterruptedException {
    return profiles.serve(request, event, DEFAULT_SECONDS, ProfilePages.Format.PPROF);
  }

  /** Counts live objects by class. {@code go tool pprof} gets an allocation profile instead. */
  private HttpResponse heap(HttpRequest request) throws InterruptedException {
    return ProfilePages.isGoTool(request)
        ? profile(request, ProfileEvent.ALLOCATION)
        : HttpResponse.text(200, JvmReports.liveClasses());
  }

  private HttpResponse zip(HttpRequest request) throws IOException, InterruptedException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ZipOutputStream zip = new ZipOutputStream(bytes)) {
      add(zip, "goroutine", text(JvmReports.threads()));
      add(zip, "heap", text(JvmReports.liveClasses()));
      long seconds = request.longQueryParameter("seconds", DEFAULT_SECONDS);
      add(zip, "profile", profiles.take(request, ProfileEvent.CPU, seconds).pprof());
      add(zip, "config", JsonMapper.shared().writeValueAsBytes(ConfigRoutes.toJson(config())));
      add(
          zip,
          "version",
          JsonMapper.shared().writeValueAsBytes(Map.of("version", "v" + ReleaseVersion.CURRENT)));
    }
    return new HttpResponse(
        200,
        Map.of(
            "content-type",
            "application/octet-stream",
            "content-disposition",
            "attachment; filename=\"pd_debug.zip\""),
        bytes.toByteArray());
  }

  private PdConfig config() {
    LeaderSession session = cycle.session();
    return session == null ? initial : session.config().current();
  }

  private static byte[] text(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static void add(ZipOutputStream zip, String name, byte[] content) throws IOException {
    zip.putNextEntry(new ZipEntry(name));
    zip.write(content);
    zip.closeEntry();
  }

  /** Ends a running profile early. */
  @Override
  public void close() {
    profiles.close();
  }
}
