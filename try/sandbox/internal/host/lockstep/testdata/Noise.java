class Noise {
  public static void main(String[] arguments) {
    System.out.println(java.util.UUID.randomUUID() + " " + Math.random() + " " + System.nanoTime());
    for (int i = 0; i < 4; i++) {
      var url = java.net.URI.create(System.getenv("URL") + "/" + i);
      new Thread(() -> {
        try {
          url.toURL().openStream().close();
        } catch (java.io.IOException e) {
          e.printStackTrace();
        }
      }).start();
    }
  }
}
