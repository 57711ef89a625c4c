class Sleep {
  public static void main(String[] arguments) throws Exception {
    Thread.sleep(500_000);
    new java.util.concurrent.Semaphore(0).tryAcquire(500, java.util.concurrent.TimeUnit.SECONDS);
    java.nio.channels.Selector.open().select(500_000);
    System.out.println(System.currentTimeMillis() / 1000);
  }
}
